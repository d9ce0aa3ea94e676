using System.Buffers;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Converters;
using ActorBroker.Connect.Serdes;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Tests.Http;
using ActorBroker.Harness.Servers;
using ActorBroker.Testing;
using static ActorBroker.Connectors.Tests.Storage.SinkGroup;

namespace ActorBroker.Connectors.Tests.Matrix;

/// <summary>The ways from a source's record to a sink's.</summary>
public enum MatrixConverter
{
    Json,
    PlainJson,
    Avro,
    Protobuf,
    JsonSchema,
}

/// <summary>PostgreSQL and a schema registry, each started when a test first needs it.</summary>
public sealed class MatrixServers : IAsyncLifetime
{
    private readonly Dictionary<string, SourceSample> samples = [];
    private PostgresServer? postgres;
    private TestKafka? registry;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await (postgres?.DisposeAsync() ?? default);
        await (registry?.DisposeAsync() ?? default);
    }

    internal async Task<PostgresServer> PostgresAsync()
    {
        if (postgres is null)
        {
            postgres = await PostgresServer.StartAsync();
            await postgres.SqlAsync("postgres", "CREATE EXTENSION hstore; CREATE TYPE mood AS ENUM ('calm', 'glad')");
        }

        return postgres;
    }

    internal async Task<SourceSample> SampleAsync(string source) =>
        samples.GetValueOrDefault(source) ?? (samples[source] = await SourceSample.CaptureAsync(await PostgresAsync(), source));

    /// <summary>Returns the records as a sink gets them, in a topic that is named after the converter.</summary>
    internal async Task<ConnectRecord[]> ConvertAsync(SourceSample sample, MatrixConverter kind)
    {
        var topic = $"{sample.Table}_{kind}".ToLowerInvariant();
        var url = kind is MatrixConverter.Json or MatrixConverter.PlainJson
            ? ""
            : $"schema.registry.url={(registry ??= await SinkSetup.StartNodeAsync()).SchemaRegistryUrl}";
        await using RecordConverter converter = kind switch
        {
            MatrixConverter.Json => PluginHarness.Create<ConnectJsonConverter>([]),
            MatrixConverter.PlainJson => PluginHarness.Create<ConnectJsonConverter>(Settings("schemas.enable=false")),
            MatrixConverter.Avro => PluginHarness.Create<ConnectAvroConverter>(Settings(url)),
            MatrixConverter.Protobuf => PluginHarness.Create<ConnectProtobufConverter>(Settings(url, "optional.for.nullables=true")),
            _ => PluginHarness.Create<ConnectJsonSchemaConverter>(Settings(url)),
        };
        var records = new List<ConnectRecord>();
        foreach (var row in sample.Rows)
        {
            var bytes = new ArrayBufferWriter<byte>();
            await converter.WriteAsync(topic, row, bytes, default);
            var value = await converter.ReadAsync(topic, bytes.WrittenMemory, default);
            records.Add(new() { Topic = topic, Timestamp = 0, Key = new(ConnectSchema.Int32, row["id"]), Value = value });
        }

        return [.. records];
    }
}
