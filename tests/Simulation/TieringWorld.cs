using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Tiering.Copying;

namespace Simulation;

/// <summary>Tiers one partition with the copy core and the controller while leaders, the network and the store fail.</summary>
internal sealed class TieringWorld(int seed, Action<string>? trace = null)
{
    private const int Steps = 800;
    private const int GraceMs = 60;
    private const string Topic = "orders";

    private static readonly TopicIdPartition Partition = new(new TopicId(IdOf(-1)), 0);
    private static readonly ControllerCore Controller =
        new(new(1, 1, TopicConfigs.Problem, static (_, _) => null) { HasRemoteStore = true });

    private readonly Random random = new(seed);
    private readonly SimTieredReplica[] replicas = [new(new(0), GraceMs), new(new(1), GraceMs), new(new(2), GraceMs)];
    private readonly Dictionary<Guid, List<TieredRecord>> store = [];
    private readonly PriorityQueue<Action, long> delayed = new();
    private readonly TopicConfig config = TopicConfig.Default with
    {
        RemoteStorageEnable = true,
        RetentionBytes = seed % 3 == 0 ? 25 : -1,
        RetentionMs = seed % 4 == 0 ? 250 : -1,
    };

    private ClusterImage image = ClusterImage.Empty;
    private SimTieredReplica leader = null!;
    private bool hasFaults = true;

    /// <summary>The offset below which a user or an unclean election has given records up.</summary>
    private int released;
    private int lastId;
    private long nowMs;

    public int Copied { get; private set; }

    public int Truncations { get; private set; }

    private RemoteLog Remote => image.RemoteLogOf(Partition);

    private MonotonicTime Now => MonotonicTime.Zero + nowMs;

    private bool IsUnclean => seed % 5 < 2;

    public void Run()
    {
        Create();
        for (var step = 0; step < Steps; step++)
        {
            var any = replicas[random.Next(replicas.Length)];
            Perform(random.Next(2) == 0 ? leader : any, random.Next(200) switch
            {
                < 60 => Copy,
                < 85 => Produce,
                < 100 => Commit,
                < 120 => Roll,
                < 135 => Refresh,
                < 155 => Clean,
                < 175 => Delete,
                < 190 => ApplyLocalRetention,
                < 197 => Elect,
                197 when seed % 7 == 0 => DeleteRecords,
                198 when seed % 11 == 0 => DisableAndEnable,
                _ => Crash,
            });
            CheckRecords();
        }

        if (seed % 13 != 0)
        {
            Settle();
            CheckSettled();
        }

        Decide(new DeleteTopics([new(Topic, TopicId.Zero)]));
        Settle();
        Require(store.Count == 0 && image is { RemoteTopics.IsEmpty: true, RemoteSegmentCount: 0 }, "a deleted topic left objects behind");
    }

    private static Guid IdOf(int number) => new(number, 0, 0, new byte[8]);

    private static void Require(bool condition, string violation)
    {
        if (!condition)
        {
            throw new LawBrokenException($"tiering: {violation}");
        }
    }

    private static void Roll(SimTieredReplica node) => node.Roll();

    private static void Crash(SimTieredReplica node) => node.Restart();

    private static void ApplyLocalRetention(SimTieredReplica node) => node.DeleteOldestSegment(node.Image.RemoteLogOf(Partition));

    private void Create()
    {
        ImmutableArray<NodeId> ids = [.. replicas.Select(static node => node.Id)];
        image = ids.Aggregate(image, static (known, id) => known.Apply(new BrokerRegistered(new(id, new(1), Guid.Empty, [], null, false))))
            .Apply(new FeatureLevelSet(Feature.TieringVersion.Name, 1))
            .Apply(new TopicCreated(Partition.TopicId, Topic))
            .Apply(new PartitionCreated(Partition.TopicId, new(0, ids, ids, ids[0], new(0), new(0))));
        leader = replicas[0];
        Configure(TopicConfigNames.RemoteStorageEnable, "true");
        Configure(TopicConfigNames.RemoteLogDeleteOnDisable, "true");
        Refresh(leader);
    }

    private void Perform(SimTieredReplica node, Action<SimTieredReplica> action)
    {
        nowMs++;
        while (delayed.TryPeek(out _, out var dueMs) && dueMs <= nowMs)
        {
            delayed.Dequeue()();
        }

        action(node);
        trace?.Invoke($"{nowMs} {action.Method.Name} on {node.Id} {node.Upload?.Current}: leader {leader.Id} has {leader.Start}.."
            + $"{leader.LocalStart}..{leader.Records.Count}, remote {Remote.StartOffset}: "
            + string.Join(' ', Remote.Finished.Select(static copy => $"{copy.BaseOffset}-{copy.EndOffset}")));
    }

    private bool Fails() => hasFaults && random.Next(7) == 0;

    private void Refresh(SimTieredReplica node) => node.Image = image;

    private void Produce(SimTieredReplica node)
    {
        if (node.Image.FindTopic(Topic)?.Partitions[0] is { } state && state.Leader == node.Id)
        {
            node.Records.Add(new(state.LeaderEpoch, nowMs));
        }
    }

    /// <summary>With unclean elections, only the given follower is in sync.</summary>
    private void Commit(SimTieredReplica node)
    {
        foreach (var follower in replicas.Where(other => other != leader && (other == node || !IsUnclean)))
        {
            if (follower.Image.FindTopic(Topic)?.Partitions[0].Leader == follower.Id)
            {
                Refresh(follower);
            }

            follower.Follow(leader);
        }

        leader.HighWatermark = leader.Records.Count;
    }

    private void Elect(SimTieredReplica node)
    {
        image = image.Apply(new PartitionChanged(Partition.TopicId, 0, Leader: node.Id));
        leader = node;
        Refresh(node);
        if (Truncations > 0)
        {
            // The new leader may have deleted records whose copies an unclean leader then discarded. It must lose no more than those.
            released = Math.Max(released, FindLastUnreadable() + 1);
        }
    }

    private void DeleteRecords(SimTieredReplica node)
    {
        leader.Start = random.Next(leader.Start, leader.HighWatermark + 1);
        released = Math.Max(released, leader.Start);
    }

    private void DisableAndEnable(SimTieredReplica node)
    {
        released = Math.Max(released, (int)Remote.EndOffset.Value);
        Configure(TopicConfigNames.RemoteStorageEnable, "false");
        Require(Remote.Segments.Count == Remote.Deleting.Count, "disabling kept a segment");
        Configure(TopicConfigNames.RemoteStorageEnable, "true");
        leader.Start = leader.LocalStart;
    }

    private void Configure(string name, string value) =>
        Decide(new AlterConfigs([new(ConfigResource.Topic(Topic), [new(name, ConfigOperation.Set, value)], false)], false));

    private bool Decide(ControllerCommand command)
    {
        var decision = Controller.Decide(Controller.Begin(image), command, Now);
        var end = Remote.EndOffset;
        image = decision.After.Image;
        Copied += Remote.EndOffset > end ? 1 : 0;
        Truncations += command is TruncateRemoteLog && Remote.EndOffset < end ? 1 : 0;
        return decision.Reply is VerdictReply { Verdict.IsOk: true };
    }

    /// <summary>A command may be lost, delayed or duplicated, and its reply may be lost.</summary>
    private bool Send(SimTieredReplica node, TieringCommand command)
    {
        if (Fails())
        {
            delayed.Enqueue(() => Decide(command), nowMs + random.Next(4 * GraceMs));
        }

        if (Fails() || !Decide(command) || Fails())
        {
            return false;
        }

        Refresh(node);
        return true;
    }

    private void Copy(SimTieredReplica node)
    {
        node.Upload ??= Upload(node);
        if (!node.Upload.MoveNext())
        {
            node.Upload = null;
        }
    }

    private IEnumerator<string> Upload(SimTieredReplica node)
    {
        if (node.Describe(Partition, config) is not { } log || CopyRules.NextCopy(log, nowMs, IdOf(++lastId)) is not { } segment
            || (segment != log.Remote.Started && !Send(node, new StartRemoteCopy(log.Fence, segment, log.StartOffset))))
        {
            yield break;
        }

        var records = node.Records[(int)segment.BaseOffset.Value..(int)segment.EndOffset.Value];
        yield return "started";

        // A node that wakes up after the upload was given up survives long enough to delete what it writes.
        if (DeletionSchedule.IsAbandoned(image, Partition, segment.Id))
        {
            store.Remove(segment.Id);
        }
        else if (Fails())
        {
            delayed.Enqueue(() => store[segment.Id] = records, nowMs + random.Next(GraceMs));
        }
        else
        {
            store[segment.Id] = records;
            yield return "stored";
            Send(node, new FinishRemoteCopy(log.Fence with { Revision = node.Image.RemoteLogOf(Partition).Revision }, segment.Id));
        }
    }

    private void Clean(SimTieredReplica node)
    {
        if (node.Describe(Partition, config) is not { } log || CopyRules.NextCleanup(log, nowMs) is not { } command)
        {
            return;
        }

        if (command is ExpireRemoteLog expire)
        {
            var start = (int)expire.LogStartOffset.Value;
            Require(start <= node.HighWatermark, "the log start passed the high watermark");
            Require(
                start <= Math.Max(node.Start, log.Remote.StartOffset.Value)
                    || (config.RetentionBytes >= 0 && node.Records.Count - start >= config.RetentionBytes)
                    || (config.RetentionMs >= 0 && nowMs - node.Records[start - 1].TimestampMs > config.RetentionMs),
                "records were deleted within their retention");
            (node.Start, released) = (start, Math.Max(released, start));
        }

        Send(node, command);
    }

    private void Delete(SimTieredReplica node)
    {
        foreach (var deletion in node.Deletions.FindDue(node.Image, Now, nowMs).Where(_ => !Fails()))
        {
            foreach (var id in deletion.Partition is null ? [.. store.Keys] : deletion.Ids)
            {
                store.Remove(id);
            }

            node.Deletions.OnDeleted(deletion, Now);
            if (deletion.IsFinal)
            {
                Send(node, deletion.ToCommand());
            }
        }
    }

    private void Settle()
    {
        hasFaults = false;
        leader.HighWatermark = leader.Records.Count;
        Action<SimTieredReplica>[] duties = [Refresh, Clean, Copy, Delete];
        for (var (round, lastChangeMs) = (0, nowMs); nowMs - lastChangeMs < 2 * GraceMs || delayed.Count > 0; round++)
        {
            Require(round < 5_000, "the catalog never settles");
            var before = image;
            Array.ForEach(duties, duty => Perform(replicas[round % replicas.Length], duty));
            lastChangeMs = ReferenceEquals(before, image) ? lastChangeMs : nowMs;
        }
    }

    private void CheckRecords()
    {
        Require(IsUnclean || Truncations == 0, "finished copies were truncated without an unclean election");
        Require(Remote.Finished.All(copy => store.ContainsKey(copy.Id)), "a finished copy has no object");
        Require(FindLastUnreadable() < released, "a record is in neither tier");
    }

    /// <summary>Returns the last offset below the leader's local start that the store does not return correctly, or -1.</summary>
    private int FindLastUnreadable()
    {
        var (offset, last) = (leader.Start, -1);
        foreach (var copy in Remote.Finished)
        {
            var (records, first) = (store[copy.Id], (int)copy.BaseOffset.Value);
            for (; offset < Math.Min(leader.LocalStart, copy.EndOffset.Value); offset++)
            {
                last = offset >= first && records[offset - first] == leader.Records[offset] ? last : offset;
            }
        }

        return offset < leader.LocalStart ? leader.LocalStart - 1 : last;
    }

    private void CheckSettled()
    {
        CheckRecords();
        Require(store.Count == Remote.Finished.Count && image.RemoteSegmentCount == store.Count, "an orphan remains");
        Require(Math.Max(Remote.EndOffset.Value, leader.LocalStart) >= leader.Bases[^1], "a closed segment was never copied");
        foreach (var copy in Remote.Finished)
        {
            var (first, end) = ((int)copy.BaseOffset.Value, (int)copy.EndOffset.Value);
            Require(end > leader.Start, "a copy below the log start remains");
            Require(store[copy.Id][end - first - 1] == leader.Records.ElementAtOrDefault(end - 1), "a copy of another history remains");
        }

        var firstBytes = Remote.Finished.Min?.SizeBytes ?? 0;
        Require(config.RetentionBytes < 0 || Remote.SizeBytes - firstBytes <= config.RetentionBytes, "retention.bytes is exceeded");
    }
}
