using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Coordination;
using ActorBroker.Queues.Paging;
using ActorBroker.Queues.Topology;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Queues.Hosting;

/// <summary>What the queues of a node share. This class is thread-safe.</summary>
internal sealed class HostServices(ServiceContext context, TopologyStore topology, MessageOutlets outlets, ILogger logger)
{
    private const int ProtectionCheckMs = 5_000;

    /// <summary>Each trim writes a checkpoint of all logs in its directory, so a node spaces them out.</summary>
    private static readonly TimeSpan TrimPause = TimeSpan.FromMilliseconds(50);

    private readonly Lock gate = new();
    private readonly TrimBudget trimBudget = new();
    private Task trims = Task.CompletedTask;

    public ServiceContext Context => context;

    public QueueServiceOptions Options => context.Options.Queues;

    public TopologyStore Topology => topology;

    public MessageOutlets Outlets => outlets;

    public ILogger Logger => logger;

    public long NowMs => context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public TransientStore Transients { get; } = new(context.Options);

    /// <summary>Gets the memory and the file that the indexes of Service Bus entities share.</summary>
    public PageCache Pages
    {
        get
        {
            lock (gate)
            {
                return field ??= new(
                    new PageFile(Path.Combine(Transients.SpillDirectory, "entity-indexes"), context.Options.Storage.MinFreeBytes / 2),
                    context.Options.Azure.IndexMemoryBytes);
            }
        }
    }

    public AppendBudget Appends { get; } = new(context.Time, Math.Min(AppendBudget.MaxBytes, context.Memory.SharedBytes / 16));

    /// <summary>Gets the delay of acknowledgements that no client waits for. Their nodes remember them until they are stored.</summary>
    public SharedDelay ProgressDelay { get; } = new(context.Time, TimeSpan.FromMilliseconds(25));

    /// <summary>Gets this node's exclusive queues, until they retire. One that disappears otherwise has been lost.</summary>
    public ConcurrentDictionary<Guid, QueueDefinition> ExclusiveQueues { get; } = [];

    /// <summary>
    /// Gets why the destinations of Event Grid subscriptions fail, by queue id. That does not make the service unhealthy.
    /// </summary>
    public ConcurrentDictionary<Guid, string> DestinationProblems { get; } = [];

    public QueueTotals Totals { get; } = new();

    /// <summary>Returns whether an auto-delete queue has ever had a consumer.</summary>
    public bool WasConsumed(QueueDefinition queue) =>
        queue.IsAutoDelete && Topology.State.Queues.GetValueOrDefault(queue.Name)?.WasConsumed == true;

    /// <summary>Returns whether an operator has protected a queue against deletion, which also suspends its own expiry.</summary>
    public bool IsProtected(QueueDefinition queue) => queue.Topic is { } topic && context.Node.IsDeletionProtected(topic);

    /// <summary>Returns when an unused queue is deleted. One that is overdue but protected is checked again after a while.</summary>
    public long PostponeIfProtected(QueueDefinition queue, long endMs, long nowMs) =>
        endMs <= nowMs && IsProtected(queue) ? nowMs + ProtectionCheckMs : endMs;

    /// <summary>Returns whether an operator has paused a queue's deliveries.</summary>
    public bool IsPaused(QueueDefinition queue) => queue.Topic is { } topic && !queue.Kind.IsInternal && context.Node.IsQueuePaused(topic);

    /// <summary>Returns whether a log of this size may be trimmed now, and counts that trim.</summary>
    public bool TryReserveTrim(long logBytes) => trimBudget.TrySpend(logBytes, topology.State.QueuesByTopic.Count, context.Time.NowMs());

    /// <summary>Runs a trim after the earlier ones. The task does not fail.</summary>
    public Task TrimAsync(Func<Task> trim)
    {
        lock (gate)
        {
            return trims = RunAfterAsync(trims);
        }

        async Task RunAfterAsync(Task previous)
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await trim().WaitAsync(TimeSpan.FromSeconds(5), context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(TrimPause, context.Time).ConfigureAwait(false);
        }
    }
}
