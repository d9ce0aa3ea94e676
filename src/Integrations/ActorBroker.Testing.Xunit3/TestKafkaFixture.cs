using Xunit;

namespace ActorBroker.Testing.Xunit3;

/// <summary>
/// A cluster shared by the tests of a class (<c>IClassFixture</c>), a collection (<c>ICollectionFixture</c>) or an
/// assembly (<c>[assembly: AssemblyFixture(typeof(TestKafkaFixture))]</c>). Override <see cref="Configure"/> to
/// customize it.
/// </summary>
public class TestKafkaFixture : IAsyncLifetime
{
    private TestKafka? kafka;

    /// <summary>Gets the running cluster. It is available once xunit has initialized the fixture.</summary>
    public TestKafka Kafka =>
        kafka
            ?? throw new InvalidOperationException(
                "The cluster starts when xunit initializes the fixture. Use it in tests, not in the fixture's constructor.");

    public async ValueTask InitializeAsync() => kafka = await TestKafka.StartAsync(Configure).ConfigureAwait(false);

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (kafka is not null)
        {
            await kafka.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Configures the cluster before it starts. The default is a single node.</summary>
    protected virtual void Configure(TestKafkaOptions options)
    {
    }
}
