using System.Net;
using ActorBroker.Client.Serdes;
using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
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
        string topic, bool isKey, SqlFormat format, IConverterRegistry? registry, SqlSpan span, CancellationToken cancellation)
    {
        var part = new SqlRecordPart(topic, isKey, format, []);
        try
        {
            var found = format switch
            {
                { UsesRegistry: false } => null,
                { SchemaId: { } id } => await Require(registry).GetByIdAsync(id, part.Subject, cancellation),
                _ => await FindLatestAsync(part, Require(registry), cancellation),
            };
            return found is null ? null : ColumnsOf(part, SqlSchemaCodec.Create(found.Parsed, format).Schema);
        }
        catch (Exception error) when (error is ConnectDataException or FormatException or RetriableConnectException)
        {
            throw new SqlException($"Failed to infer columns from the schema of {part.Subject}: {error.Message}", span);
        }
    }

    /// <summary>Checks that the columns can be written, and registers their schema if the subject needs it.</summary>
    public static async Task RegisterAsync(SqlRecordPart part, IConverterRegistry? registry, SqlSpan span, CancellationToken cancellation)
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
        catch (Exception error) when (error is ConnectDataException or FormatException or RetriableConnectException)
        {
            throw new SqlException($"Failed to register the {part.Format.Name} schema of {part.Subject}: {error.Message}", span);
        }
    }

    /// <summary>
    /// Returns the schema to write with. The subject's latest schema is used if it has the same columns, so that an
    /// INSERT neither changes another application's subject nor gives a key different bytes.
    /// </summary>
    public static async Task<ConverterSchema> GetWriterSchemaAsync(
        SqlRecordPart part, IConverterRegistry registry, CancellationToken cancellation)
    {
        var found = part.Format.SchemaId is { } id ? await registry.GetByIdAsync(id, part.Subject, cancellation)
            : await FindLatestAsync(part, registry, cancellation) is { } latest && HasColumnsOf(part, latest) ? latest
            : await registry.SubmitAsync(part.Subject, SqlSchemaCodec.Derive(part), register: true, normalize: false, cancellation);
        return found.HasWriteRules
            ? throw new FormatException($"Schema {found.Id} has data contract rules, which only Confluent's serializers can run.")
            : found;
    }

    public static async Task<ConverterSchema?> FindLatestAsync(
        SqlRecordPart part, IConverterRegistry registry, CancellationToken cancellation)
    {
        try
        {
            return await registry.GetLatestAsync(part.Subject, cancellation);
        }
        catch (ConnectDataException error) when (IsNotFound(error))
        {
            return null;
        }
    }

    public static bool IsNotFound(ConnectDataException error) =>
        error.InnerException is null or SchemaRegistryException { StatusCode: HttpStatusCode.NotFound };

    /// <summary>Returns the columns of a schema. Names are folded to upper case unless the format has a schema id.</summary>
    public static IReadOnlyList<SqlField> ColumnsOf(SqlRecordPart part, ConnectSchema schema) =>
        SqlConnectTypes.ToType(schema, foldsNames: part.Format.SchemaId is null) switch
        {
            var type when part.Format.Unwraps(part.IsKey) => [new(part.BareName, type)],
            { Kind: SqlTypeKind.Struct } type => type.Fields,
            var type => throw new FormatException($"The schema is {type}, which has no fields. Set WRAP_SINGLE_VALUE=false."),
        };

    /// <summary>Calls the registry from a serde, which is synchronous.</summary>
    public static ConverterSchema Wait(
        IConverterRegistry? registry, Func<IConverterRegistry, CancellationToken, Task<ConverterSchema>> call)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout);
        try
        {
            var source = registry ?? throw new RetriableConnectException(NoRegistry);
            return Task.Run(() => call(source, timeout.Token)).GetAwaiter().GetResult();
        }
        catch (ConnectDataException error) when (!IsNotFound(error))
        {
            // A missing permission affects every record, so skipping them would lose data.
            throw new SqlException(error.Message, default, error);
        }
        catch (OperationCanceledException error)
        {
            throw new RetriableConnectException($"The schema registry did not respond within {RequestTimeout.TotalSeconds} s.", error);
        }
    }

    private static IConverterRegistry Require(IConverterRegistry? registry) => registry ?? throw new FormatException(NoRegistry);

    private static bool HasColumnsOf(SqlRecordPart part, ConverterSchema schema)
    {
        try
        {
            var type = SqlConnectTypes.ToType(SqlSchemaCodec.Create(schema.Parsed, part.Format).Schema, foldsNames: true);
            return type.Equals(SqlSchemaCodec.TypeOf(part)) && part.Format.ProtobufNullable is null
                && (part.Format is { SchemaFullName: null } or { Kind: SqlFormatKind.Protobuf }
                    || part.Format.SchemaFullName == schema.Parsed.RecordName());
        }
        catch (Exception error) when (error is ConnectDataException or FormatException)
        {
            return false;
        }
    }
}
