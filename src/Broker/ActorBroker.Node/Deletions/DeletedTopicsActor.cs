using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Platform;
using ActorBroker.Server;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Node;

/// <summary>
/// Has the controller destroy the deleted topics that have expired, and the oldest ones while this broker is short of space or memory.
/// A broker never drops its own copy first, so a topic returns completely or not at all. It has no timer without deleted topics.
/// Supervision: restarted; it keeps nothing that the next check cannot find again.
/// </summary>
internal sealed class DeletedTopicsActor : HandlerActor, IWithTimers
{
    private const int MaxTopicsInCommand = 1_000;

    /// <summary>Other uses of memory come and go, so only a lasting shortage destroys a topic.</summary>
    private const int MemoryChecks = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly Broker broker;
    private readonly LogManager logs;
    private readonly Clocks clocks;
    private readonly List<DiskPressure> disks;
    private int shortChecks;
    private bool isPurging;

    public DeletedTopicsActor(Broker broker, LogManager logs, Clocks clocks)
    {
        this.broker = broker;
        this.logs = logs;
        this.clocks = clocks;
        disks = [.. logs.Directories.Select(static directory => new DiskPressure(directory))];
        Receive<MetadataChanged>(changed =>
        {
            if (changed.Events.Any(static change => change is TopicRenamed))
            {
                StartChecks();
            }
        });
        Receive<Check>(_ => OnCheck());
        Receive<Purged>(OnPurged);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private sealed record Check;

    /// <param name="Shortage">Null if the topics have expired.</param>
    private sealed record Purged(IReadOnlyList<DeletedTopic> Topics, string? Shortage);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(MetadataChanged));
        StartChecks();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void StartChecks()
    {
        if (!Timers.IsTimerActive(nameof(Check)) && broker.Cluster.Image.DeletedTopics.Any())
        {
            Timers.StartPeriodicTimer(nameof(Check), new Check(), TimeSpan.Zero, Interval);
        }
    }

    private void OnCheck()
    {
        var deleted = broker.Cluster.Image.DeletedTopics.ToList();
        var missing = Measure();
        if (deleted.Count == 0)
        {
            // The files of the last topic may be what the disk still needs.
            if (!missing.Exists(one => IsFreeing(one.Disk)))
            {
                Timers.Cancel(nameof(Check));
                disks.ForEach(static disk => disk.Reset());
            }

            return;
        }

        if (isPurging)
        {
            return;
        }

        var nowMs = clocks.ExpiryNowMs;
        var topics = deleted.ConvertAll(static one => one.Topic);
        if (deleted.FindAll(one => one.History.ExpiresAtMs <= nowMs) is [_, ..] expired)
        {
            Purge(expired.Select(static one => one.Topic), null);
        }
        else if (missing.Select(one => (one.Disk, Topics: FindOldest(topics, one.Disk, one.Bytes)))
            .FirstOrDefault(one => one.Topics is [_, ..])
            is ({ } disk, { } oldest))
        {
            Purge(oldest, $"log directory {disk.State.Path} is low on space");
        }
        else
        {
            CheckMemory(topics);
        }
    }

    private List<(DiskPressure Disk, long Bytes)> Measure()
    {
        using var blocking = BlockingScope.Begin();
        return [.. disks.Select(static disk => (Disk: disk, Bytes: disk.Measure())).Where(static one => one.Bytes > 0)];
    }

    /// <summary>Returns whether the next check removes files, such as those of a topic that was just destroyed.</summary>
    private bool IsFreeing(DiskPressure disk) => disk.State.Deletions.Count > 0 || logs.Logs.Any(log => log.Directory == disk.State
        && HiddenTopicName.Matches(log.Partition.Topic) && broker.Cluster.Image.FindTopic(log.TopicId) is null);

    /// <summary>Returns the oldest topics with records in a directory that free some bytes together.</summary>
    private List<TopicImage> FindOldest(List<TopicImage> deleted, DiskPressure disk, long bytes)
    {
        List<TopicImage> oldest = [];
        if (IsFreeing(disk))
        {
            return oldest;
        }

        var sizes =
            logs.Logs.Where(log => log.Directory == disk.State).ToLookup(static log => log.TopicId, static log => log.View.SizeInBytes);
        foreach (var topic in deleted.TakeWhile(_ => bytes > 0))
        {
            if (sizes[topic.Id].Sum() is > 0 and var size)
            {
                oldest.Add(topic);
                bytes -= size;
            }
        }

        return oldest;
    }

    private void CheckMemory(List<TopicImage> deleted)
    {
        var memory = broker.PartitionMemory;
        shortChecks = memory?.HasRoomFor(deleted) == false ? shortChecks + 1 : 0;
        if (shortChecks >= MemoryChecks)
        {
            Purge(deleted.Take(Math.Max(1, deleted.Count / 10)), $"broker {broker.NodeId} needs the memory of its partitions");
        }
    }

    private void Purge(IEnumerable<TopicImage> topics, string? shortage)
    {
        isPurging = true;
        broker.AskController<DeleteTopicsReply>(new PurgeDeletedTopics([.. topics.Take(MaxTopicsInCommand).Select(static one => one.Id)]))
            .PipeTo(Self, Self, answer => new Purged(answer.Reply?.Topics ?? [], shortage), _ => new Purged([], shortage));
    }

    private void OnPurged(Purged purged)
    {
        isPurging = false;
        foreach (var topic in purged.Topics)
        {
            if (purged.Shortage is { } shortage)
            {
                NodeTrace.DeletedTopicEvicted(ActorLogger.Of(Context), topic.Name, topic.Id, shortage);
            }
            else
            {
                NodeTrace.DeletedTopicExpired(ActorLogger.Of(Context), topic.Name, topic.Id);
            }
        }
    }
}
