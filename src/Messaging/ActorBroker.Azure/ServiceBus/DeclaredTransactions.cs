using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>The transactions that a connection has declared and not discharged. They hold nothing but memory.</summary>
/// <param name="maxBytes">The maximum size of one transaction.</param>
internal sealed class DeclaredTransactions(int maxBytes, TierLimits? tier)
{
    public const int MaxOpen = 1000;

    private readonly Dictionary<Guid, OpenTransaction> open = [];

    public long Bytes => open.Count == 0 ? 0 : open.Values.Sum(static one => one.Work.Bytes);

    /// <param name="coordinator">The node with whose link the transaction ends.</param>
    public byte[] Declare(CoordinatorTarget coordinator)
    {
        var id = open.Count < MaxOpen
            ? Guid.NewGuid()
            : throw ConditionException.OverLimit($"A connection can have at most {MaxOpen} open transactions.");
        open[id] = new(coordinator, new(maxBytes));
        return id.ToByteArray();
    }

    /// <summary>Adds an operation to a transaction, whose commit waits for it.</summary>
    /// <param name="isReported">Whether the client learns of a failure. Otherwise a failure prevents the commit.</param>
    /// <param name="committed">Runs if the operation has succeeded and is committed.</param>
    public Task RunAsync(
        byte[] id, (EntityHandle Entity, int SentCount) use, bool isReported, Func<EntityTransaction, Task> operation,
        Action? committed = null)
    {
        var transaction = Find(id);
        var running = ExecuteAsync();
        transaction.Running.RemoveAll(static task => task.IsCompleted);
        transaction.Running.Add(running);
        return running;

        async Task ExecuteAsync()
        {
            try
            {
                if (tier is not null)
                {
                    transaction.Enlist(use.Entity.Queue, use.SentCount, tier);
                }

                await (Bytes < 4L * maxBytes
                    ? operation(transaction.Work)
                    : throw ConditionException.OverLimit($"The open transactions of a connection can hold at most {4L * maxBytes} bytes."));
                transaction.Committed += committed;
            }
            catch (Exception error) when (!isReported)
            {
                transaction.Failure ??= error;
                throw;
            }
        }
    }

    /// <summary>Commits a transaction, or rolls it back.</summary>
    public async Task DischargeAsync(byte[] id, bool isRollback)
    {
        var transaction = Find(id);
        open.Remove(new(id));
        await Task.WhenAll(transaction.Running)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        try
        {
            if (!isRollback)
            {
                await (transaction.Failure is { } failure ? throw RolledBack(failure) : transaction.Work.CommitAsync());
                transaction.Committed?.Invoke();
            }
        }
        catch (QueueException error) when (error.Kind != QueueError.Unavailable)
        {
            throw RolledBack(error);
        }
    }

    public void RollBackAll(CoordinatorTarget coordinator)
    {
        foreach (var (id, _) in open.Where(one => one.Value.Coordinator == coordinator).ToList())
        {
            open.Remove(id);
        }
    }

    private static ConditionException RolledBack(Exception cause) =>
        new(Conditions.TransactionRollback, $"The transaction was rolled back: {cause.Message}");

    private OpenTransaction Find(byte[]? id) => (id is { Length: 16 } ? open.GetValueOrDefault(new(id)) : null)
        ?? throw new ConditionException(Conditions.UnknownTransaction, "The transaction has ended, or belongs to another connection.");

    private sealed record OpenTransaction(CoordinatorTarget Coordinator, EntityTransaction Work)
    {
        private EntityName? root;
        private int sentCount;

        public List<Task> Running { get; } = [];

        public Exception? Failure { get; set; }

        public Action? Committed { get; set; }

        public void Enlist(QueueDefinition entity, int count, TierLimits limits)
        {
            var name = entity.Bus?.TopicPath is { } topic ? BusEntity.NameOf(topic) : entity.Name;
            limits.CheckTransaction(sentCount + count, name != (root ??= name) && !Coordinator.MaySpanEntities);
            sentCount += count;
        }
    }
}
