using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;

namespace ActorBroker.Coordinators.Tests.Sharing;

public sealed class ArrivingBatchesTests
{
    private readonly ArrivingBatches batches = new();

    [Fact]
    public void Parts_of_several_batches_are_put_together()
    {
        var (first, second) = (Guid.NewGuid(), Guid.NewGuid());

        Assert.Equal([9], batches.Add(Part(Guid.NewGuid(), 1, 9)));
        Assert.Null(batches.Add(Part(first, 4, 1, 2)));
        Assert.Null(batches.Add(Part(second, 3, 5)));
        Assert.Equal([1, 2, 3, 4], batches.Add(Part(first, 4, 3, 4)));
        Assert.Equal([5, 6, 7], batches.Add(Part(second, 3, 6, 7)));
    }

    [Fact]
    public void A_batch_whose_rest_never_comes_makes_way()
    {
        const int mebibyte = 1 << 20;
        var lost = Guid.NewGuid();
        batches.Add(new AppendDeadLetters(lost, default, 2 * mebibyte, new byte[mebibyte]));
        for (var i = 0; i < 64; i++)
        {
            batches.Add(new AppendDeadLetters(Guid.NewGuid(), default, 2 * mebibyte, new byte[mebibyte]));
        }

        Assert.Null(batches.Add(new AppendDeadLetters(lost, default, 2 * mebibyte, new byte[mebibyte])));
    }

    private static AppendDeadLetters Part(Guid id, int size, params byte[] bytes) => new(id, new TopicIdPartition(TopicId.NewRandom(), 0), size, bytes);
}
