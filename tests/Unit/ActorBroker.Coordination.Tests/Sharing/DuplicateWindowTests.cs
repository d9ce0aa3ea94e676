using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Sharing;

public class DuplicateWindowTests
{
    private readonly DuplicateWindow window = new(windowMs: 1_000, maxIds: 3);

    [Fact]
    public void An_id_counts_for_a_time_after_its_first_record()
    {
        Assert.False(IsDuplicate(1, offset: 0, timestampMs: 0));
        Assert.True(IsDuplicate(1, offset: 1, timestampMs: 600));
        Assert.True(IsDuplicate(1, offset: 2, timestampMs: 1_000));
        Assert.False(IsDuplicate(1, offset: 3, timestampMs: 1_001));
        Assert.True(IsDuplicate(1, offset: 4, timestampMs: 2_001));
    }

    [Fact]
    public void The_same_record_is_no_duplicate_of_itself()
    {
        Assert.False(IsDuplicate(1, offset: 5, timestampMs: 0));
        Assert.False(IsDuplicate(1, offset: 5, timestampMs: 0));
        Assert.False(IsDuplicate(1, offset: 4, timestampMs: 0));
    }

    [Fact]
    public void The_oldest_ids_are_forgotten_when_there_are_too_many()
    {
        for (var id = 0; id < 4; id++)
        {
            Assert.False(IsDuplicate(id, offset: id, timestampMs: 0));
        }

        Assert.Equal(3, window.Count);
        Assert.True(IsDuplicate(3, offset: 5, timestampMs: 0));
        Assert.False(IsDuplicate(0, offset: 6, timestampMs: 0));
    }

    [Fact]
    public void What_is_over_needs_no_memory()
    {
        IsDuplicate(1, offset: 0, timestampMs: 0);
        IsDuplicate(2, offset: 1, timestampMs: 5_000);

        Assert.Equal(1, window.Count);
    }

    private bool IsDuplicate(int id, long offset, long timestampMs) => window.IsDuplicate((UInt128)id, new Offset(offset), timestampMs);
}
