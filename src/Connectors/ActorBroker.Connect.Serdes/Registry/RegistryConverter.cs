using System.Buffers;
using System.Net;
using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

/// <summary>A converter whose schema may be named in a record's headers.</summary>
internal interface IFrameConverter
{
    ValueTask<ConnectData> ReadAsync(string topic, RecordFrame frame, CancellationToken cancellation);
}

/// <summary>A converter in Confluent's wire format. The node provides its own <see cref="RecordCodec"/> as a service.</summary>
internal abstract class RegistryConverter<TOptions>(SchemaFormat format) : RecordConverter<TOptions>, IFrameConverter
    where TOptions : RegistryConverterOptions
{
    private readonly Dictionary<(string Topic, ConnectSchema? Schema), (byte[] Prefix, PayloadWriter Write, long Loaded)> writers = [];
    private readonly Dictionary<(string Topic, SchemaPointer Pointer), PayloadReader> readers = [];
    private RecordCodec codec = null!;
    private SchemaRegistryClient? client;

    /// <summary>Returns the bytes after the id, which are valid until the next call.</summary>
    protected delegate ReadOnlySpan<byte> PayloadWriter(object value);

    protected delegate ConnectData PayloadReader(ReadOnlyMemory<byte> payload, int[]? messageIndexes);

    private bool IsKey => Context.Role == ConverterRole.Key;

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
        catch (Exception error) when (error is FormatException or ConnectDataException or SchemaRegistryException)
        {
            throw Failure($"write a {(IsKey ? "key" : "value")} for topic {topic}", error);
        }
    }

    public sealed override ValueTask<ConnectData> ReadAsync(
        string topic, ReadOnlyMemory<byte>? bytes, CancellationToken cancellationToken) =>
        bytes is { } data ? ReadAsync(topic, new RecordFrame(data), cancellationToken) : default;

    public async ValueTask<ConnectData> ReadAsync(string topic, RecordFrame frame, CancellationToken cancellation)
    {
        var field = new TopicField(topic, IsKey);
        try
        {
            var pointer = frame.Pointer ?? throw new FormatException(
                $"Unknown magic byte: the data does not start with a schema id. Set {field.Name}.converter to the format of the topic.");
            if (!readers.TryGetValue((topic, pointer), out var read))
            {
                var found = await codec.FindAsync(field, pointer, loadedOnly: false, cancellation) ?? throw new FormatException(
                    $"The schema with {pointer} was not found. If it is in another registry, set schema.registry.url.");
                read = Cache(readers, (topic, pointer), CreateReader(RequireFormat(found), found.Version > 0 ? found.Version : null));
            }

            var (payload, indexes) = frame.Open(format);
            return read(payload, indexes);
        }
        catch (Exception error) when (error is FormatException or ConnectDataException or SchemaRegistryException)
        {
            throw Failure($"read a {field.Name} of topic {topic}", error);
        }
    }

    public override ValueTask DisposeAsync()
    {
        client?.Dispose();
        return base.DisposeAsync();
    }

    protected sealed override void Configure()
    {
        codec = CreateCodec();
        CheckConnectorSettings();
    }

    /// <summary>Warns about settings of the connector that do not suit the format.</summary>
    protected virtual void CheckConnectorSettings()
    {
    }

    private RecordCodec CreateCodec() => (Options, Context.Services?.GetService(typeof(RecordCodec)) as RecordCodec) switch
    {
        _ when Context.Role == ConverterRole.Header =>
            throw new PluginSettingsException("converter.type", "This converter does not support headers. Use SimpleHeaderConverter."),
        ({ Url.Length: > 0 }, var own) =>
            new(new RemoteSchemaStore(client = ConverterRegistryClient.Create(Options, Context))) { SettingsOf = own?.SettingsOf },
        _ when (Options.UserInfo ?? Options.Token ?? Options.KeyStore ?? Options.TrustStore) is { Length: > 0 } =>
            throw new PluginSettingsException("schema.registry.url", "Set the URL of the registry that the credentials are for."),
        (_, var own) =>
            own ?? throw new PluginSettingsException("schema.registry.url", "Set the registry's URL, since this worker has no registry."),
    };

    /// <summary>Derives the schema to register. <c>Bind</c> creates a writer for that schema, or for one from the registry.</summary>
    protected abstract (ParsedSchema Schema, string? RecordName, Func<ParsedSchema, PayloadWriter> Bind) Derive(ConnectSchema? schema);

    /// <summary>Derives the schema of a change event whose exact schema the registry has rejected.</summary>
    protected virtual (ParsedSchema, string?, Func<ParsedSchema, PayloadWriter>) DeriveWithOptionalColumns(ConnectSchema schema) =>
        Derive(schema);

    protected abstract PayloadReader CreateReader(ParsedSchema schema, int? version);

    private static bool IsIncompatible(Exception error) => error is SchemaRegistryException { StatusCode: HttpStatusCode.Conflict };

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

    private Exception Failure(string action, Exception error) => error is SchemaRegistryException { IsRetriable: true }
        ? new RetriableConnectException(error.Message, error)
        : new ConnectDataException($"Failed to {action} as {format}: {error.Message}", error);

    private ParsedSchema RequireFormat(RegistrySchema schema) => schema.Format == format
        ? schema.Parsed
        : throw new FormatException($"Schema {schema.Id} is {schema.Format}. Use the converter for that format.");

    /// <summary>A remote registry usually has the schema already. Finding it takes one request, and registering it three.</summary>
    private async Task<RegistrySchema?> FindRegisteredAsync(TopicField field, SchemaChoice choice, CancellationToken cancellation)
    {
        try
        {
            return client is not null && choice.Registers
                ? await codec.ChooseForWritingAsync(field, choice with { Registers = false }, cancellation)
                : null;
        }
        catch (SchemaRegistryException error) when (!error.IsRetriable)
        {
            return null;
        }
    }

    private async Task<(byte[], PayloadWriter, long)> LoadWriterAsync(string topic, ConnectSchema? schema, CancellationToken cancellation)
    {
        for (var isRelaxed = false; ; isRelaxed = true)
        {
            try
            {
                return await LoadWriterAsync(topic, isRelaxed ? DeriveWithOptionalColumns(schema!) : Derive(schema), cancellation);
            }
            catch (Exception error) when (schema is { IsChangeEvent: true } && IsIncompatible(error))
            {
                if (isRelaxed)
                {
                    throw new FormatException(
                        "The registry rejects the table's migration. Set the compatibility of its subject, by default "
                            + $"{topic}-{(IsKey ? "key" : "value")}, to NONE, and restart the task. {error.Message}",
                        error);
                }
            }
        }
    }

    private async Task<(byte[], PayloadWriter, long)> LoadWriterAsync(
        string topic, (ParsedSchema, string?, Func<ParsedSchema, PayloadWriter>) derivation, CancellationToken cancellation)
    {
        var (derived, name, bind) = derivation;
        var choice = new SchemaChoice { RecordName = name, Registers = Options.AutoRegister, Normalizes = Options.Normalize };
        choice = (IsKey ? Options.KeyStrategy : Options.ValueStrategy) switch
        {
            RegistryConverterOptions.ByTopic => choice,
            RegistryConverterOptions.ByRecord => choice with { Strategy = SubjectNameStrategy.Record },
            _ => choice with { Strategy = SubjectNameStrategy.TopicRecord },
        };
        (choice, var kind, var isStrict) = Options switch
        {
            { AutoRegister: false, SchemaId: >= 0 and var id } => (choice with { Id = id }, "id", Options.ChecksSchemaId),
            { AutoRegister: false, UseLatest: true } => (choice, "latest", Options.ChecksLatest),
            _ => (choice with { Schema = SchemaDefinition.Of(derived) }, (string?)null, false),
        };
        var field = new TopicField(topic, IsKey);
        var found = await FindRegisteredAsync(field, choice, cancellation)
            ?? await codec.ChooseForWritingAsync(field, choice, cancellation);
        var target = kind is null ? derived : RequireFormat(found);
        if (isStrict && target.CheckCanRead(derived, lenient: false) is [var violation, ..])
        {
            throw new FormatException(
                $"Schema {found.Id} is incompatible with the record's schema at {violation.Path}. {violation.Description} "
                + $"Change the schema, or set {kind}.compatibility.strict=false.");
        }

        return (ConfluentFraming.Frame(found.Id, []), bind(target), Context.Time.GetTimestamp());
    }
}
