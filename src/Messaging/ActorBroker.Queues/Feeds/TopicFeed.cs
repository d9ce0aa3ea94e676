using System.Net;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Access;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues.Feeds;

/// <summary>Reads a topic as the owner of a binding, and publishes its records at least once.</summary>
internal sealed class TopicFeed(HostServices services, FeedDefinition feed) : IDisposable
{
    private const int MaxBatchRecords = 2000;
    private const int MaxBatchBytes = 1 << 20;
    private const int LastCommitTimeoutMs = 1000;

    /// <summary>The failures in a row after which a feed counts as stuck. Fewer are normal during a failover.</summary>
    private const int MinReportedFailures = 3;

    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(500);

    private readonly ServiceContext context = services.Context;
    private readonly CancellationTokenSource stopping = CancellationTokenSource.CreateLinkedTokenSource(services.Context.Stopping);
    private readonly string group = feed.GroupId(services.Options);
    private volatile FeedPublisher? publisher;
    private volatile string? failure;
    private volatile string? loss;
    private volatile bool isDeleted;
    private int failures;

    public IEnumerable<string> Problems => new[]
    {
        (publisher?.Blocker ?? failure) is { } reason ? $"the {feed.Description} is stuck: {reason.TrimEnd('.')}" : null,
        loss is { } lost ? $"the {feed.Description} has lost records: {lost}. Raise the topic's retention" : null,
    }.OfType<string>();

    /// <summary>Completes when the feed has been stopped. It does not throw.</summary>
    public async Task RunAsync()
    {
        await new Supervisor(new Backoff(50, 5000), context.Time).RunAsync(FollowAsync, OnFailure, stopping.Token).ConfigureAwait(false);
        if (isDeleted && !context.Stopping.IsCancellationRequested)
        {
            await DeleteGroupAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Stop(bool isDeleted)
    {
        this.isDeleted = isDeleted;
        _ = stopping.CancelAsync();
    }

    public void Dispose() => stopping.Dispose();

    /// <summary>If this fails, the offsets expire.</summary>
    private async Task DeleteGroupAsync() => await context.Self.Admin.DeleteGroupsAsync([group], context.Stopping).ConfigureAwait(false);

    private void OnFailure(WorkFailure failed)
    {
        publisher = null;
        if (++failures >= MinReportedFailures)
        {
            if (failure is null)
            {
                QueueTrace.FeedStuck(services.Logger, feed.Description, failed.Error.Message);
            }

            failure = failed.Error.Message;
        }
    }

    private List<BindingDefinition> FindBindings() =>
        [.. services.Topology.State.BindingsTo(feed.Target, feed.IsToQueue).Where(feed.Includes)];

    private List<BindingOwner> FindOwners() =>
        [.. FindBindings().Select(static binding => binding.Owner).OfType<BindingOwner>().Distinct()
            .OrderBy(static owner => owner.ToString(), StringComparer.Ordinal)];

    private Caller CallerOf(BindingOwner owner) => context.CreateCaller(
        owner.Principal,
        PrincipalGroups.Parse(owner.Groups),
        IPAddress.TryParse(owner.Address, out var address) ? address : IPAddress.None);

    private async Task FollowAsync(CancellationToken stop)
    {
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            var topic = context.FindTopic(feed.Topic) ?? throw new IOException("the topic does not exist");
            var callers =
                FindOwners() is [_, ..] owners ? owners.ConvertAll(CallerOf) : throw new IOException("its bindings have no owner");
            try
            {
                await ReadAsync(topic, callers, Unchanged, stop).ConfigureAwait(false);
            }
            catch (KafkaException error) when (error.Error == ErrorCode.OffsetOutOfRange)
            {
                // The next run finds the valid range.
                await Task.Delay(PollTimeout, context.Time, stop).ConfigureAwait(false);
            }
            finally
            {
                await Task.WhenAll(callers.Select(static caller => caller.DisposeAsync().AsTask())).ConfigureAwait(false);
            }

            bool Unchanged() =>
                context.FindTopic(feed.Topic) is { } now && (now.TopicId, now.PartitionCount) == (topic.TopicId, topic.PartitionCount)
                && FindOwners().SequenceEqual(owners);
        }
    }

    /// <summary>Returns when the topic or the owners have changed. The first owner reads, and every owner needs the permission.</summary>
    private async Task ReadAsync(StatePartition topic, List<Caller> owners, Func<bool> isUnchanged, CancellationToken stop)
    {
        DemandRead(owners);
        var positions = await LoadAsync(topic, stop).ConfigureAwait(false);
        var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = owners[0].BootstrapServers,
            Connect = owners[0].Connect,
            ClientId = group,
            AllowAutoCreateTopics = false,
            AutoOffsetReset = AutoOffsetReset.None,
            ReadCommitted = true,
            FetchMaxBytes = MaxBatchBytes,
            QueuedMaxBytes = MaxBatchBytes,
        });
        await using (consumer.ConfigureAwait(false))
        {
            TopicPartition[] partitions =
                [.. Enumerable.Range(0, topic.PartitionCount).Select(index => new TopicPartition(feed.Topic, index))];
            consumer.Assign(partitions.Zip(positions.Confirmed, KeyValuePair.Create));
            var current = publisher = new(services, feed.Source);
            try
            {
                while (isUnchanged())
                {
                    var records = await PollAsync(consumer, stop).ConfigureAwait(false);
                    DemandRead(owners);
                    await PublishAsync(topic, records, positions, current, stop).ConfigureAwait(false);
                    foreach (var partition in records is [] ? partitions : [])
                    {
                        // Transaction markers and aborted records must not look unread.
                        positions.Confirmed[partition.Partition] = consumer.PositionOf(partition)
                            ?? positions.Confirmed[partition.Partition];
                    }

                    (failure, failures) = (null, 0);
                }
            }
            finally
            {
                // If this fails, the next reader repeats the last batch.
                using var timeout = context.Time.Timeout(LastCommitTimeoutMs, CancellationToken.None);
                await positions.StoreAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void DemandRead(List<Caller> owners) =>
        owners.ForEach(owner => owner.Demand(AclOperation.Read, AclResourceType.Topic, feed.Topic));

    private async Task PublishAsync(
        StatePartition topic, List<ConsumeResult> records, FeedPositions positions, FeedPublisher target, CancellationToken stop)
    {
        foreach (var (partition, offset) in records.Select(static record => (record.Partition.Partition, record.Offset)))
        {
            positions.Sent[partition] = Math.Max(positions.Sent[partition], offset + 1);
        }

        // This also commits the previous batch.
        await positions.StoreAsync(stop).ConfigureAwait(false);
        await target.PublishAsync(records.Select(record => Convert(topic, record, positions)), stop).ConfigureAwait(false);
        records.ForEach(record => positions.Confirmed[record.Partition.Partition] = record.Offset + 1);
    }

    private static async Task<List<ConsumeResult>> PollAsync(KafkaConsumer consumer, CancellationToken stop)
    {
        List<ConsumeResult> records = [];
        for (var bytes = 0L; records.Count < MaxBatchRecords && bytes < MaxBatchBytes;)
        {
            if (await consumer.ConsumeAsync(records is [] ? PollTimeout : TimeSpan.Zero, stop).ConfigureAwait(false) is not { } record)
            {
                break;
            }

            records.Add(record);
            bytes += (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0)
                + record.Headers.Sum(static header => header.Value?.Length ?? 0);
        }

        return records;
    }

    private async Task<FeedPositions> LoadAsync(StatePartition topic, CancellationToken stop)
    {
        var positions = new FeedPositions(context, group, feed.Topic, topic.PartitionCount);
        await positions.LoadAsync(stop).ConfigureAwait(false);
        var starts = await FeedPositions.ListAsync(context, feed.Topic, topic.PartitionCount, OffsetSpec.Earliest).ConfigureAwait(false);
        var ends = await FeedPositions.ListAsync(context, feed.Topic, topic.PartitionCount, OffsetSpec.Latest).ConfigureAwait(false);
        var bindings = FindBindings();
        for (var index = 0; index < topic.PartitionCount; index++)
        {
            var bound = bindings.Select(binding => StartOf(binding, topic, index)).DefaultIfEmpty(ends[index]).Min();
            var wanted = Math.Max(positions.Confirmed[index], bound);
            if (wanted < starts[index])
            {
                loss = $"offsets {wanted} to {starts[index] - 1} of partition {index} were deleted before it read them";
                QueueTrace.FeedLostRecords(services.Logger, feed.Description, loss);
            }

            positions.Confirmed[index] = Math.Max(starts[index], Math.Min(wanted, ends[index]));
        }

        return positions;
    }

    /// <summary>Returns a binding's first offset. A new partition and a recreated topic are read from their start.</summary>
    private long StartOf(BindingDefinition binding, StatePartition topic, int partition) =>
        binding.Start is not { } start || partition >= start.Offsets.Count ? 0
        : start.TopicId == topic.TopicId ? start.Offsets[partition]
        : context.Node.FindMirror(feed.Topic) is { } copy && copy.SourceId == start.TopicId
            ? Math.Min(start.Offsets[partition], copy.SwitchOffsets.GetValueOrDefault(partition, long.MaxValue))
            : 0;

    private FeedRecord Convert(StatePartition topic, ConsumeResult record, FeedPositions positions)
    {
        var message = MessageDecoder.ToMessage(record.Key?.ToArray(), record.Value?.ToArray() ?? [], record.Headers, defaultKey: "");
        message = message with
        {
            Exchange = feed.Source.Name,
            ViaTopics = [.. message.ViaTopics.Append(feed.Topic).Distinct()],
            IsResent = message.IsResent || positions.WasSent(record),
            HiddenKeys = [],
            Schedule = null,
        };
        var (partition, offset) = (record.Partition, record.Offset);
        return new(partition, offset, message, binding => feed.Includes(binding) && offset >= StartOf(binding, topic, partition.Partition));
    }
}
