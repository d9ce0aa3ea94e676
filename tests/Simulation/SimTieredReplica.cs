using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Storage.Epochs;
using ActorBroker.Tiering.Copying;

namespace Simulation;

/// <summary>A record of one byte. Its timestamp is unique.</summary>
internal readonly record struct TieredRecord(LeaderEpoch Epoch, long TimestampMs);

/// <summary>A replica of a tiered partition, with its node's possibly stale image.</summary>
internal sealed class SimTieredReplica(NodeId id, long graceMs)
{
    public NodeId Id => id;

    public ClusterImage Image { get; set; } = ClusterImage.Empty;

    /// <summary>Gets the history from offset zero. Only the part from <see cref="LocalStart"/> is on disk.</summary>
    public List<TieredRecord> Records { get; } = [];

    /// <summary>Gets the base offsets of the local segments.</summary>
    public List<int> Bases { get; private set; } = [0];

    public int Start { get; set; }

    public int HighWatermark { get; set; }

    public int LocalStart => Math.Max(Start, Bases[0]);

    public DeletionSchedule Deletions { get; private set; } = new(id, graceMs);

    /// <summary>Gets or sets the upload in progress, which advances by one step at a time.</summary>
    public IEnumerator<string>? Upload { get; set; }

    public void Restart() => (Upload, Deletions) = (null, new(id, graceMs));

    public void Roll()
    {
        if (Bases[^1] < Records.Count)
        {
            Bases.Add(Records.Count);
        }
    }

    public void Follow(SimTieredReplica leader)
    {
        var common = Math.Min(Records.Count, leader.Records.Count);
        while (common > 0 && Records[common - 1] != leader.Records[common - 1])
        {
            common--;
        }

        if (common < Math.Max(LocalStart, leader.LocalStart))
        {
            (Bases, Start) = ([leader.LocalStart], leader.Start);
        }
        else
        {
            Bases.RemoveAll(offset => offset > common);
        }

        Records.RemoveRange(common, Records.Count - common);
        Records.AddRange(leader.Records[common..]);
        Start = Math.Max(Start, leader.Start);
        HighWatermark = Math.Max(leader.HighWatermark, LocalStart);
    }

    public void DeleteOldestSegment(RemoteLog remote)
    {
        if (Bases is [_, var end, ..] && end <= HighWatermark && (end <= Start || remote.Covers(new(end), Records[end - 1].Epoch)))
        {
            Bases.RemoveAt(0);
        }
    }

    /// <summary>Returns the input of the core; null unless this replica believes that it leads.</summary>
    public LeaderLog? Describe(TopicIdPartition partition, TopicConfig config)
    {
        if (Image.FindTopic(partition.TopicId)?.Partitions[0] is not { } state || state.Leader != id)
        {
            return null;
        }

        var remote = Image.RemoteLogOf(partition);
        var copied = remote.EndOffset.Value;
        return new LeaderLog(partition, state.LeaderEpoch, config, remote)
        {
            StartOffset = new(Start),
            LastStableOffset = new(HighWatermark),
            HighWatermark = new(HighWatermark),
            EndOffset = new(Records.Count),
            Epochs = LeaderEpochCache.From(
                Records.Select(static (record, offset) => new EpochStart(record.Epoch, new(offset))).Skip(Start)),
            Uncopied = [.. Bases
                .Zip(Bases.Skip(1), (from, end) =>
                    new UncopiedSegment(new(from), new(end), end - from, end - Math.Max(from, copied), Records[end - 1].TimestampMs))
                .Where(segment => segment.EndOffset.Value > Math.Max(copied, Start))],
            ActiveBytes = Math.Max(0, Records.Count - Math.Max(Bases[^1], copied)),
        };
    }
}
