using Xunit;

namespace ActorBroker.Testing.Xunit;

/// <summary>A cluster for the tests of a class (<c>IClassFixture</c>) or a collection (<c>ICollectionFixture</c>). Derive from it to choose what the cluster has.</summary>
public class KafkaFixture : IAsyncLifetime
{
    private TestKafka? kafka;

    /// <summary>The cluster, while tests run.</summary>
    public TestKafka Kafka => kafka ?? throw new InvalidOperationException("the cluster starts when xunit has made the fixture: use it in tests, not in the fixture's constructor");

    public async Task InitializeAsync() => kafka = await TestKafka.StartAsync(Configure).ConfigureAwait(false);

    public async Task DisposeAsync()
    {
        if (kafka is not null)
        {
            await kafka.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Says what the cluster begins with; one node by default.</summary>
    protected virtual void Configure(TestKafkaOptions options)
    {
    }
}
