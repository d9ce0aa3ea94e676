using Xunit;

namespace ActorBroker.Testing.Xunit3;

/// <summary>
/// A cluster for the tests of a class (<c>IClassFixture</c>), a collection (<c>ICollectionFixture</c>) or a whole assembly (<c>[assembly: AssemblyFixture(typeof(TestKafkaFixture))]</c>).
/// Derive from it to choose what the cluster has.
/// </summary>
public class TestKafkaFixture : IAsyncLifetime
{
    private TestKafka? kafka;

    /// <summary>The cluster, while tests run.</summary>
    public TestKafka Kafka => kafka ?? throw new InvalidOperationException("the cluster starts when xunit has made the fixture: use it in tests, not in the fixture's constructor");

    public async ValueTask InitializeAsync() => kafka = await TestKafka.StartAsync(Configure).ConfigureAwait(false);

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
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
