using ActorBroker.Model.Services;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Tests.Simulation;

/// <summary>A queue's log and share state, which survive its leaders. The state merges as the share coordinator does.</summary>
internal sealed class SimulatedStore
{
    private readonly List<ShareProgressRange> written = [];

    public List<MessageFacts> Log { get; } = [];

    public long End { get; set; }

    public long Start { get; private set; }

    public void Write(ShareProgressState change)
    {
        Assert.All(change.Ranges.Zip(change.Ranges.Skip(1)), pair => Assert.True(pair.First.Last < pair.Second.First));
        Start = Math.Max(Start, change.StartOffset);
        written.AddRange(change.Ranges);
        written.RemoveAll(range => range.Last < Start);
    }

    public bool IsFinished(long offset) => offset < Start || written.Exists(range => range.IsFinished && Covers(range, offset));

    public ShareProgressState Read()
    {
        var cuts = written.SelectMany(range => new[] { Math.Max(range.First, Start), range.Last + 1 }).Distinct().Order().ToList();
        var ranges = from cut in cuts.Zip(cuts.Skip(1))
                     let covering = written.FindAll(range => Covers(range, cut.First))
                     where covering.Count > 0
                     select covering.MaxBy(range => range.DeliveryCount) with { First = cut.First, Last = cut.Second - 1 };
        return new(Start, 0, [.. ranges]);
    }

    private static bool Covers(ShareProgressRange range, long offset) => offset >= range.First && offset <= range.Last;
}
