using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>A former mirror forgets the producers of its source, and only those.</summary>
public sealed class SourceProducerTests
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void They_stay_forgotten_after_a_crash_and_a_truncation(bool snapshotAtSwitch, bool snapshotLater)
    {
        var fixture = new LogFixture();
        var firstLocal = new Offset(2);
        fixture.Append(Batches.Of(1, 0, 0));
        fixture.Append(Batches.Of(2, 5, 0));
        if (snapshotAtSwitch)
        {
            fixture.Log.Roll();
        }

        fixture.Log.ForgetProducersBelow(firstLocal);
        Assert.Equal(AppendStatus.Appended, fixture.Append(Batches.Of(1, 0, 0)).Status);
        if (snapshotLater)
        {
            fixture.Log.Roll();
        }

        fixture.Reopen(default);
        fixture.Log.ForgetProducersBelow(firstLocal);

        Assert.Equal(1, Assert.Single(fixture.Log.DescribeProducers()).Id.Value);
        var retry = fixture.Append(Batches.Of(1, 0, 0));
        Assert.Equal((AppendStatus.Duplicate, firstLocal), (retry.Status, retry.FirstOffset));
        fixture.Log.TruncateTo(firstLocal);
        Assert.Empty(fixture.Log.DescribeProducers());
    }
}
