using ActorBroker.Testing;

namespace ActorBroker.SchemaRegistry.Tests.Codec;

/// <summary>One node for all of the codec's tests, with a folder for connectors and schema files.</summary>
public sealed class CodecNode : IAsyncLifetime
{
    public TestKafka Kafka { get; private set; } = null!;

    public DirectoryInfo Folder { get; } = Scratch.Create("codec-");

    public async Task InitializeAsync() => Kafka = await TestKafka.StartAsync(options => options
        .Config("registry.request-timeout", "2m")
            .Config("connect.allowed-paths", $"[\"{Folder.FullName.Replace('\\', '/')}\"]").Http = true);

    public async Task DisposeAsync()
    {
        await Kafka.DisposeAsync();
        Folder.Delete(recursive: true);
    }
}

[CollectionDefinition(nameof(CodecNode))]
public sealed class SharedCodecNode : ICollectionFixture<CodecNode>;
