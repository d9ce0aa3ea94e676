using ActorBroker.Client;
using ActorBroker.Client.Serdes;

namespace ActorBroker.Cli.Registry;

/// <summary>Creates a command's record codecs. It connects on first use, so that queries over plain JSON need no registry.</summary>
internal sealed class CommandCodecs(ClientOptions cluster, Func<CancellationToken, Task<SchemaRegistryClient>> connect) : IDisposable
{
    private readonly SemaphoreSlim gate = new(1);
    private SchemaRegistryClient? client;

    /// <summary>Creates a codec, which reads the settings of each topic once.</summary>
    public RecordCodec Create()
    {
        var settings = new LookupCache<string, IReadOnlyDictionary<string, string>>(DescribeAsync);
        return new(new RemoteSchemaStore(ConnectForCodecAsync)) { SettingsOf = topic => settings.GetAsync(topic, CancellationToken.None) };
    }

    public async Task<SchemaRegistryClient> ConnectAsync(CancellationToken cancellation)
    {
        await gate.WaitAsync(cancellation);
        try
        {
            return client ??= await connect(cancellation);
        }
        finally
        {
            gate.Release();
        }
    }

    public void Dispose()
    {
        client?.Dispose();
        gate.Dispose();
    }

    private async ValueTask<SchemaRegistryClient> ConnectForCodecAsync(CancellationToken cancellation)
    {
        try
        {
            return await ConnectAsync(cancellation);
        }
        catch (CommandException error) when (error.ExitCode != ExitCode.Usage)
        {
            throw new SchemaRegistryException(error.Message, error);
        }
    }

    /// <summary>A topic that does not exist yet, or whose settings the user may not read, has no entries.</summary>
    private async Task<IReadOnlyDictionary<string, string>> DescribeAsync(string topic)
    {
        await using var admin = new KafkaAdmin(cluster);
        return (await admin.DescribeConfigsAsync([ConfigResource.Topic(topic)]))[0].Entries
            .Where(static entry => entry.Value is not null).ToDictionary(static entry => entry.Name, static entry => entry.Value!);
    }
}
