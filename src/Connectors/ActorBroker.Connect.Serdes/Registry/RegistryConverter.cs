using System.Buffers;
using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

/// <summary>A converter in Confluent's wire format: a zero byte, the schema's id, and the payload.</summary>
internal abstract class RegistryConverter<TOptions>(SchemaFormat format) : RecordConverter<TOptions>
    where TOptions : RegistryConverterOptions
{
    private readonly Dictionary<(string Topic, ConnectSchema? Schema), (byte[] Prefix, PayloadWriter Write, long Loaded)> writers = [];
    private readonly Dictionary<(string Topic, int Id), PayloadReader> readers = [];
    private IConverterRegistry registry = null!;

    /// <summary>Returns the bytes after the id, which are valid until the next call.</summary>
    protected delegate ReadOnlySpan<byte> PayloadWriter(object value);

    protected delegate ConnectData PayloadReader(ReadOnlyMemory<byte> payload);

    private string Part => Context.Role == ConverterRole.Key ? "key" : "value";

    public sealed override async ValueTask<bool> WriteAsync(
        string topic, ConnectData data, IBufferWriter<byte> output, CancellationToken cancellationToken)
    {
        if (data.Value is null)
        {
            return false;
        }

        try
        {
            if (!writers.TryGetValue((topic, data.Schema), out var writer) || HasExpired(writer.Loaded))
            {
                writer = Cache(writers, (topic, data.Schema), await LoadWriterAsync(topic, data.Schema, cancellationToken));
            }

            var payload = writer.Write(data.Value);
            output.Write(writer.Prefix);
            output.Write(payload);
            return true;
        }
        catch (Exception error) when (error is FormatException or ConnectDataException)
        {
            throw new ConnectDataException($"Failed to write a {Part} for topic {topic} as {format}: {error.Message}", error);
        }
    }

    public sealed override async ValueTask<ConnectData> ReadAsync(
        string topic, ReadOnlyMemory<byte>? bytes, CancellationToken cancellationToken)
    {
        if (bytes is not { } framed)
        {
            return default;
        }

        try
        {
            var id = ConfluentFraming.ReadId(framed.Span) ?? throw new FormatException(
                $"Unknown magic byte: the data does not start with a schema id. Set {Part}.converter to the format of the topic.");
            if (!readers.TryGetValue((topic, id), out var read))
            {
                var found = await registry.GetByIdAsync(id, $"{topic}-{Part}", cancellationToken);
                read = Cache(readers, (topic, id), CreateReader(RequireFormat(found), found.Version));
            }

            return read(framed[ConfluentFraming.IdPrefixBytes..]);
        }
        catch (Exception error) when (error is FormatException or ConnectDataException)
        {
            throw new ConnectDataException($"Failed to read a {Part} of topic {topic} as {format}: {error.Message}", error);
        }
    }

    public override ValueTask DisposeAsync()
    {
        (registry as RemoteConverterRegistry)?.Dispose();
        return base.DisposeAsync();
    }

    protected sealed override void Configure() => registry = Options switch
    {
        _ when Context.Role == ConverterRole.Header =>
            throw new PluginSettingsException("converter.type", "This converter does not support headers. Use SimpleHeaderConverter."),
        { Url.Length: > 0 } => new RemoteConverterRegistry(Options, Context),
        _ when (Options.UserInfo ?? Options.Token ?? Options.KeyStore ?? Options.TrustStore) is { Length: > 0 } =>
            throw new PluginSettingsException("schema.registry.url", "Set the URL of the registry that the credentials are for."),
        _ => Context.Services?.GetService(typeof(IConverterRegistry)) as IConverterRegistry
            ?? throw new PluginSettingsException("schema.registry.url", "Set the registry's URL, since this worker has no registry."),
    };

    /// <summary>Derives the schema to register. <c>Bind</c> creates a writer for that schema, or for one from the registry.</summary>
    protected abstract (ParsedSchema Schema, string? RecordName, Func<ParsedSchema, PayloadWriter> Bind) Derive(ConnectSchema? schema);

    protected abstract PayloadReader CreateReader(ParsedSchema schema, int? version);

    private bool HasExpired(long loaded) =>
        Options is { UseLatest: true, LatestTtlSeconds: >= 0 and var ttl } && Context.Time.GetElapsedTime(loaded).TotalSeconds >= ttl;

    private TValue Cache<TKey, TValue>(Dictionary<TKey, TValue> cache, TKey key, TValue value)
        where TKey : notnull
    {
        if (cache.Count >= Options.CacheSize)
        {
            cache.Clear();
        }

        return cache[key] = value;
    }

    private ParsedSchema RequireFormat(ConverterSchema schema) => schema.Parsed.Format == format
        ? schema.Parsed
        : throw new FormatException($"Schema {schema.Id} is {schema.Parsed.Format}. Use the converter for that format.");

    private async Task<(byte[], PayloadWriter, long)> LoadWriterAsync(string topic, ConnectSchema? schema, CancellationToken cancellation)
    {
        var (derived, name, bind) = Derive(schema);
        var subject = (Context.Role == ConverterRole.Key ? Options.KeyStrategy : Options.ValueStrategy) switch
        {
            RegistryConverterOptions.ByTopic => $"{topic}-{Part}",
            _ when string.IsNullOrEmpty(name) => throw new FormatException("The subject name strategy needs a struct with a name."),
            RegistryConverterOptions.ByRecord => name,
            _ => $"{topic}-{name}",
        };
        var (request, kind, isStrict) = Options switch
        {
            { AutoRegister: false, SchemaId: >= 0 and var id } =>
                (registry.GetByIdAsync(id, subject, cancellation), "id", Options.ChecksSchemaId),
            { AutoRegister: false, UseLatest: true } => (registry.GetLatestAsync(subject, cancellation), "latest", Options.ChecksLatest),
            _ => (registry.SubmitAsync(subject, derived, Options.AutoRegister, Options.Normalize, cancellation), null, false),
        };
        var found = await request;
        var target = kind is null ? derived : RequireFormat(found);
        if (isStrict && target.CheckCanRead(derived, lenient: false) is [var violation, ..])
        {
            throw new FormatException(
                $"Schema {found.Id} is incompatible with the record's schema at {violation.Path}. {violation.Description} "
                + $"Change the schema, or set {kind}.compatibility.strict=false.");
        }

        return found.HasWriteRules
            ? throw new FormatException($"Schema {found.Id} has data contract rules, which only Confluent's serializers can run.")
            : (ConfluentFraming.Frame(found.Id, []), bind(target), Context.Time.GetTimestamp());
    }
}
