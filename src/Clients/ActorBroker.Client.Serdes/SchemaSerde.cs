using System.Net;
using System.Runtime.Serialization;
using ActorBroker.Schemas;

namespace ActorBroker.Client.Serdes;

/// <summary>
/// Serializes and deserializes keys or values in Confluent's wire format. A serde is thread-safe and caches schemas, so
/// create it once and share it.
/// </summary>
/// <remarks>
/// Invalid data throws <see cref="SerializationException"/>. A failed request to the registry throws
/// <see cref="SchemaRegistryException"/>, and is repeated by the next call.
/// </remarks>
/// <typeparam name="T">The type of the keys or values.</typeparam>
public abstract class SchemaSerde<T>
{
    private const int SchemaNotFound = 40403;

    private readonly SchemaRegistryClient registry;
    private readonly SerdeOptions options;
    private readonly SchemaType type;
    private readonly RecordCodec codec;
    private readonly LookupCache<(WriteTarget Target, LocalSchema Schema), Func<T, byte[]>> writers;

    private protected SchemaSerde(SchemaRegistryClient registry, SerdeOptions? options, SchemaType type)
    {
        ArgumentNullException.ThrowIfNull(registry);
        options ??= new SerdeOptions();
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.LatestVersionRefreshMs);
        (this.registry, this.options, this.type) = (registry, options, type);
        codec = new(new RemoteSchemaStore(registry));
        writers = new(key => LoadWriterAsync(key.Target, key.Schema), options.UseLatestVersion ? options.LatestVersionRefreshMs : null);
    }

    /// <summary>Returns the bytes for a <see cref="ProducerRecord"/>. Null stays null, so that it can be a tombstone.</summary>
    public async ValueTask<ReadOnlyMemory<byte>?> SerializeAsync(string topic, T? value, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        if (value is null)
        {
            return null;
        }

        return await WriteAsync(new(new(topic, options.IsKey), IsState: false), value, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns a record's value, or its key with <see cref="SerdeOptions.IsKey"/>. Null bytes give the default of
    /// <typeparamref name="T"/>. The schema id may be before the payload or in a header.
    /// </summary>
    public ValueTask<T?> DeserializeAsync(ConsumeResult record, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(record);
        return ReadAsync(record.Partition.Topic, options.IsKey ? record.Key : record.Value, record, cancellation);
    }

    /// <summary>Returns the object in bytes that start with a schema id, or the default of <typeparamref name="T"/> for null.</summary>
    public ValueTask<T?> DeserializeAsync(string topic, ReadOnlyMemory<byte>? data, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return ReadAsync(topic, data, null, cancellation);
    }

    /// <summary>Returns the object in bytes that start with a schema id, or the default of <typeparamref name="T"/> for null.</summary>
    public ValueTask<T?> DeserializeAsync(string topic, byte[]? data, CancellationToken cancellation = default) =>
        DeserializeAsync(topic, data is null ? default(ReadOnlyMemory<byte>?) : new ReadOnlyMemory<byte>(data), cancellation);

    internal async ValueTask<byte[]> WriteAsync(WriteTarget target, T value, CancellationToken cancellation)
    {
        try
        {
            return (await writers.GetAsync((target, SchemaOf(value)), cancellation).ConfigureAwait(false))(value);
        }
        catch (Exception error) when (IsDataError(error))
        {
            throw new SerializationException(
                $"Failed to serialize a {target.Field.Name} for topic {target.Field.Topic}: {error.Message}", error);
        }
    }

    /// <param name="record">The record to name in an error message, if it is known.</param>
    internal async ValueTask<T?> ReadAsync(TopicField field, RecordFrame frame, ConsumeResult? record, CancellationToken cancellation)
    {
        try
        {
            var schema = await codec.GetAsync(field, frame.RequirePointer(), cancellation).ConfigureAwait(false);
            var (payload, indexes) = frame.Open(schema.Require((SchemaFormat)type).Format);
            return Read(schema, payload, indexes);
        }
        catch (Exception error) when (IsDataError(error))
        {
            var place = record is null ? $"in topic {field.Topic}" : $"at offset {record.Offset} of {record.Partition}";
            throw new SerializationException($"Failed to deserialize the {field.Name} {place}: {error.Message}", error);
        }
    }

    private protected abstract LocalSchema SchemaOf(T value);

    /// <summary>Returns a function that encodes and frames values of the local schema.</summary>
    /// <param name="isLatest">Whether the registered schema may differ from the local one.</param>
    private protected abstract Func<T, byte[]> CreateWriter(
        LocalSchema local, RegistrySchema registered, bool isLatest, WriteTarget target);

    private protected abstract T? Read(RegistrySchema schema, ReadOnlyMemory<byte> payload, int[]? messageIndexes);

    /// <summary>Returns the text to register or look up, if the subject has the local schema in another spelling.</summary>
    private protected virtual Task<string> SpellAsync(LocalSchema local, SchemaRegistryClient client, string subject) =>
        Task.FromResult(local.Text);

    /// <summary>Returns the references of the local schema, registering them if the format calls for it.</summary>
    private protected virtual Task<IReadOnlyList<SchemaReference>> GetReferencesAsync() =>
        Task.FromResult<IReadOnlyList<SchemaReference>>([]);

    private protected Task<RegisteredSchema> RegisterOrLookupAsync(string subject, SchemaDefinition schema) => options.AutoRegisterSchemas
        ? registry.RegisterAsync(subject, schema, options.NormalizeSchemas)
        : registry.LookupAsync(subject, schema, options.NormalizeSchemas);

    /// <summary>The format libraries and generated classes report bad data with many exception types.</summary>
    private static bool IsDataError(Exception error) =>
        error is not (SchemaRegistryException or OperationCanceledException or ObjectDisposedException or OutOfMemoryException);

    private ValueTask<T?> ReadAsync(string topic, ReadOnlyMemory<byte>? data, ConsumeResult? record, CancellationToken cancellation) =>
        data is { } bytes
            ? ReadAsync(new(topic, options.IsKey), RecordFrame.Of(bytes, record?.Headers ?? [], options.IsKey), record, cancellation)
            : default;

    private async Task<Func<T, byte[]>> LoadWriterAsync(WriteTarget target, LocalSchema local)
    {
        // An internal topic has no latest version before its first record, and a later version would change the bytes of its keys.
        var (field, isLatest) = (target.Field, options.UseLatestVersion && !target.IsState);
        var subject = field.SubjectOf(options.SubjectNameStrategy, local.Name);
        var schema = isLatest ? null
            : new SchemaDefinition(type, await SpellAsync(local, registry, subject).ConfigureAwait(false))
            {
                References = await GetReferencesAsync().ConfigureAwait(false),
            };
        if (target.IsStateKey && options is { AutoRegisterSchemas: true, SubjectNameStrategy: not SubjectNameStrategy.Record })
        {
            await RejectChangedKeyAsync(subject, schema!).ConfigureAwait(false);
        }

        var choice = new SchemaChoice
        {
            Subject = subject, Schema = schema, Registers = options.AutoRegisterSchemas, Normalizes = options.NormalizeSchemas,
        };
        var found = await codec.ChooseForWritingAsync(field, choice, CancellationToken.None).ConfigureAwait(false);
        return CreateWriter(local, found.Require((SchemaFormat)type), isLatest, target);
    }

    /// <summary>A key starts with its schema's id, so a new version would silently lose the state of every existing key.</summary>
    private async Task RejectChangedKeyAsync(string subject, SchemaDefinition schema)
    {
        try
        {
            await registry.LookupAsync(subject, schema, options.NormalizeSchemas).ConfigureAwait(false);
        }
        catch (SchemaRegistryException error) when (error.ErrorCode == SchemaNotFound)
        {
            throw new SchemaRegistryException(
                $"subject {subject} has another key schema, so the existing state would not be found. Use that schema (for a generic "
                + "record, as ReaderSchema), or reset the application and delete the subject.",
                error) { StatusCode = HttpStatusCode.PreconditionFailed };
        }
        catch (SchemaRegistryException error) when (error.IsNotFound)
        {
            // The subject is new.
        }
    }
}

/// <summary>Where a serde writes.</summary>
/// <param name="IsState">Whether the topic is a changelog or a repartition topic of a stream processor.</param>
internal readonly record struct WriteTarget(TopicField Field, bool IsState)
{
    public bool IsStateKey => IsState && Field.IsKey;
}

/// <summary>The schema of an application's object. It is a cache key for every record, so its text is hashed only once.</summary>
internal sealed record LocalSchema(string? Name, string Text)
{
    private readonly int hash = Text.GetHashCode(StringComparison.Ordinal);

    public override int GetHashCode() => hash;
}
