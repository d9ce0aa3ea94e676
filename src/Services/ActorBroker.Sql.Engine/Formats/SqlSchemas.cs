using ActorBroker.Client.Serdes;
using ActorBroker.Connect;
using ActorBroker.Schemas;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Infers columns from the schema registry, and registers the schemas of new topics.</summary>
internal static class SqlSchemas
{
    private const string NoRegistry = "This format requires a schema registry, but none is available.";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns the columns of the schema id or of the subject's latest schema, or null if there is no subject.</summary>
    public static async Task<IReadOnlyList<SqlField>?> InferAsync(
        string topic, bool isKey, SqlFormat format, RecordCodec? registry, SqlSpan span, CancellationToken cancellation)
    {
        var part = new SqlRecordPart(topic, isKey, format, []);
        try
        {
            var found = format.UsesRegistry ? await FindAsync(part, Require(registry), cancellation) : null;
            return found is null ? null : ColumnsOf(part, SqlSchemaCodec.Create(found.Parsed, format).Schema);
        }
        catch (Exception error) when (error is ConnectDataException or FormatException or SchemaRegistryException)
        {
            throw new SqlException($"Failed to infer columns from the schema of {part.Subject}: {error.Message}", span);
        }
    }

    /// <summary>Checks that the columns can be written, and registers their schema if the subject needs it.</summary>
    public static async Task RegisterAsync(SqlRecordPart part, RecordCodec? registry, SqlSpan span, CancellationToken cancellation)
    {
        try
        {
            if (part is { Format.UsesRegistry: true, Columns.Count: > 0 })
            {
                var found = await GetWriterSchemaAsync(part, Require(registry), cancellation);
                _ = SqlConnectValues.CreateConverter(SqlSchemaCodec.TypeOf(part), SqlSchemaCodec.Create(found.Parsed, part.Format).Schema);
            }
            else if (part.Format.Kind == SqlFormatKind.ProtobufNoSr)
            {
                _ = SqlSchemaCodec.Derive(part);
            }
        }
        catch (Exception error) when (error is ConnectDataException or FormatException or SchemaRegistryException)
        {
            throw new SqlException($"Failed to register the {part.Format.Name} schema of {part.Subject}: {error.Message}", span);
        }
    }

    /// <summary>
    /// Returns the schema to write with. The subject's latest schema is used if it has the same columns, so that an
    /// INSERT neither changes another application's subject nor gives a key different bytes.
    /// </summary>
    public static async Task<RegistrySchema> GetWriterSchemaAsync(SqlRecordPart part, RecordCodec registry, CancellationToken cancellation)
    {
        var found = await FindAsync(part, registry, cancellation);
        return found is not null && (part.Format.SchemaId is not null || HasColumnsOf(part, found))
            ? RecordCodec.RequireNoRules(found)
            : await registry.ChooseForWritingAsync(
                part.Field, new() { Schema = SchemaDefinition.Of(SqlSchemaCodec.Derive(part)) }, cancellation);
    }

    /// <summary>Returns the schema with the format's id, or else the subject's latest, or null if there is no subject.</summary>
    public static async Task<RegistrySchema?> FindAsync(SqlRecordPart part, RecordCodec registry, CancellationToken cancellation)
    {
        try
        {
            return await registry.ChooseAsync(
                part.Field, new() { Id = part.Format.SchemaId, RecordName = part.Format.SchemaFullName }, cancellation);
        }
        catch (SchemaRegistryException error) when (error.IsNotFound && part.Format.SchemaId is null)
        {
            return null;
        }
    }

    /// <summary>Returns the columns of a schema. Names are folded to upper case unless the format has a schema id.</summary>
    public static IReadOnlyList<SqlField> ColumnsOf(SqlRecordPart part, ConnectSchema schema) =>
        SqlConnectTypes.ToType(schema, foldsNames: part.Format.SchemaId is null) switch
        {
            var type when part.Format.Unwraps(part.IsKey) => [new(part.BareName, type)],
            { Kind: SqlTypeKind.Struct } type => type.Fields,
            { Kind: SqlTypeKind.Map } when part.Format.Kind == SqlFormatKind.JsonSr => [],
            var type => throw new FormatException($"The schema is {type}, which has no fields. Set WRAP_SINGLE_VALUE=false."),
        };

    /// <summary>Calls the registry from a serde, which is synchronous.</summary>
    public static RegistrySchema Wait(RecordCodec? registry, Func<RecordCodec, CancellationToken, Task<RegistrySchema>> call)
    {
        var codec = registry ?? throw new RetriableConnectException(NoRegistry);
        using var timeout = new CancellationTokenSource(RequestTimeout, codec.Time);
        try
        {
            return Task.Run(() => call(codec, timeout.Token)).GetAwaiter().GetResult();
        }
        catch (SchemaRegistryException error)
        {
            // A missing permission affects every record, so skipping them would lose data.
            throw error.IsRetriable ? new RetriableConnectException(error.Message, error)
                : error.IsNotFound ? new FormatException(error.Message, error)
                : (Exception)new SqlException(error.Message, default, error);
        }
        catch (OperationCanceledException error)
        {
            throw new RetriableConnectException($"The schema registry did not respond within {RequestTimeout.TotalSeconds} s.", error);
        }
    }

    private static RecordCodec Require(RecordCodec? registry) => registry ?? throw new FormatException(NoRegistry);

    private static bool IsSameType(SqlType declared, SqlType found) => (declared.Kind, found.Kind) switch
    {
        _ when SqlConnectValues.IsDictionaryAsStruct(declared, found) => true,
        (SqlTypeKind.Struct, SqlTypeKind.Struct) => declared.Fields.Length == found.Fields.Length && declared.Fields.Zip(found.Fields)
            .All(static pair => pair.First.Name == pair.Second.Name && IsSameType(pair.First.Type, pair.Second.Type)),
        (SqlTypeKind.Array, SqlTypeKind.Array) => IsSameType(declared.Element, found.Element),
        (SqlTypeKind.Map, SqlTypeKind.Map) => declared.Key.Equals(found.Key) && IsSameType(declared.Value, found.Value),
        _ => declared.Equals(found),
    };

    private static bool HasColumnsOf(SqlRecordPart part, RegistrySchema schema)
    {
        try
        {
            var type = SqlConnectTypes.ToType(SqlSchemaCodec.Create(schema.Parsed, part.Format).Schema, foldsNames: true);
            return IsSameType(SqlSchemaCodec.TypeOf(part), type) && part.Format.ProtobufNullable is null
                && (part.Format is { SchemaFullName: null } or { Kind: SqlFormatKind.Protobuf }
                    || part.Format.SchemaFullName == schema.Parsed.RecordName());
        }
        catch (Exception error) when (error is ConnectDataException or FormatException)
        {
            return false;
        }
    }
}
