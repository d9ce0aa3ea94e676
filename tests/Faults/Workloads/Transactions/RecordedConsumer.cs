using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>A consumer that notes what it is handed. A rebalance waits until that is noted.</summary>
internal sealed class RecordedConsumer(LoadContext context, ReaderHistory history, ConsumerOptions options) : IRebalanceListener, IAsyncDisposable
{
    private const long Unknown = -1;
    private readonly KafkaConsumer consumer = new(options);
    private readonly SemaphoreSlim gate = new(1, 1);
    private readonly long[] next = [.. Enumerable.Repeat(Unknown, context.Topics.Count)];
    private volatile int rebalances;

    /// <summary>By partition the offset behind the last record that was handed out; negative when there was none since the partition came to this consumer.</summary>
    public IReadOnlyList<long> Next => next;

    public ConsumerGroupMetadata Member => consumer.GroupMetadata;

    /// <summary>Counts what came and went: what was read before it is not this consumer's to commit.</summary>
    public int Rebalances => rebalances;

    public Task SubscribeAsync(params string[] topics) => consumer.SubscribeAsync(topics, this);

    /// <summary>Reads all partitions from the beginning, without a group.</summary>
    public void AssignAll()
    {
        var all = Enumerable.Range(0, context.Topics.Count).ToList();
        all.ForEach(partition => Note(partition, 0));
        consumer.Assign(all.Select(partition => KeyValuePair.Create(context.Topics[partition], 0L)));
    }

    /// <summary>The next record, or null when none comes in time.</summary>
    /// <exception cref="KafkaException">The consumer cannot go on.</exception>
    public async Task<ConsumeResult?> ConsumeAsync(int waitMs)
    {
        await gate.WaitAsync();
        try
        {
            var record = await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(waitMs));
            if (record is not null)
            {
                var partition = context.Topics.NumberOf(record.Partition);
                history.Record(LoadContext.NowUs, partition, record.Offset, WriteId.Of(record.Value is { } value ? value.Span : default));
                next[partition] = record.Offset + 1;
            }

            return record;
        }
        finally
        {
            gate.Release();
        }
    }

    public void Seek(int partition, long offset)
    {
        consumer.Seek(context.Topics[partition], offset);
        Note(partition, offset);
    }

    /// <summary>Goes back to what the group has committed, after a transaction that came to nothing.</summary>
    /// <exception cref="KafkaException">The group does not answer, or has just given the partitions to others.</exception>
    public async Task ReturnToCommittedAsync()
    {
        while (!await TryReturnToCommittedAsync())
        {
            await Task.Yield(); // partitions came or went while the group answered
        }
    }

    /// <summary>Commits what was handed out; the group hears of it in the name that this consumer has now.</summary>
    /// <exception cref="KafkaException">The commit was refused, or its outcome is unknown.</exception>
    public async Task CommitAsync(GroupHistory group)
    {
        await gate.WaitAsync();
        var askedUs = LoadContext.NowUs;
        var offsets = next.Index().Where(static offset => offset.Item >= 0).ToList();
        Task commit;
        try
        {
            commit = consumer.CommitAsync(offsets.ToDictionary(offset => context.Topics[offset.Index], static offset => new OffsetAndMetadata(offset.Item)));
        }
        finally
        {
            gate.Release();
        }

        await commit;
        foreach (var (partition, offset) in offsets)
        {
            group.Commit(new GroupOffset(askedUs, LoadContext.NowUs, partition, offset));
        }
    }

    /// <summary>Asks what the group has committed of the partitions that are here.</summary>
    /// <exception cref="KafkaException">There is no answer.</exception>
    public async Task AskCommittedAsync(GroupHistory group)
    {
        var askedUs = LoadContext.NowUs;
        foreach (var (partition, offset) in await consumer.CommittedAsync(consumer.Assignment))
        {
            group.Answer(new GroupOffset(askedUs, LoadContext.NowUs, context.Topics.NumberOf(partition), offset.Offset));
        }
    }

    public Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => ForgetAsync(partitions);

    public Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => ForgetAsync(partitions);

    public Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => ForgetAsync(partitions);

    public async ValueTask DisposeAsync()
    {
        await consumer.DisposeAsync();
        gate.Dispose();
    }

    private async Task<bool> TryReturnToCommittedAsync()
    {
        var (assigned, before) = (consumer.Assignment, rebalances);
        var committed = await consumer.CommittedAsync(assigned);
        await gate.WaitAsync();
        try
        {
            if (rebalances != before)
            {
                return false;
            }

            foreach (var partition in assigned)
            {
                Seek(context.Topics.NumberOf(partition), committed.TryGetValue(partition, out var offset) ? offset.Offset : 0);
            }

            return true;
        }
        finally
        {
            gate.Release();
        }
    }

    /// <summary>Only the group knows where these partitions are read from now on, if at all.</summary>
    private async Task ForgetAsync(IReadOnlyList<TopicPartition> partitions)
    {
        await gate.WaitAsync(CancellationToken.None);
        try
        {
            foreach (var partition in partitions)
            {
                Note(context.Topics.NumberOf(partition), Unknown);
            }

            rebalances++;
        }
        finally
        {
            gate.Release();
        }
    }

    private void Note(int partition, long offset)
    {
        history.MoveTo(LoadContext.NowUs, partition, offset);
        next[partition] = offset;
    }
}
