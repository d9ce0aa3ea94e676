using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>The latest cluster image that this node has applied. Anybody may read it at any time; only what follows the controller sets it.</summary>
/// <param name="earlier">What this node knows of replicas that the image may not have any more; null for nothing.</param>
public sealed class ClusterState(string clusterId, ClusterImage initial, EarlierReplicas? earlier = null)
{
    private volatile ClusterImage image = initial;
    private TaskCompletionSource changed = NewSignal();

    private event Action? Looks;

    /// <summary>Occurs when this node's isolation starts or ends. A handler must be short and must not throw.</summary>
    internal event Action? IsolationChanged;

    public string ClusterId { get; } = clusterId;

    /// <summary>What this node knows of replicas that the image may not have any more.</summary>
    public EarlierReplicas Earlier { get; } = earlier ?? EarlierReplicas.None;

    /// <summary>Gets or sets whether the controller has stopped responding to this node, so that the image may be stale.</summary>
    internal bool IsControllerUnreachable
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets this node's contact with other nodes, which indicates whether the image may be stale.</summary>
    internal NodeConnectivity Connectivity
    {
        get => Volatile.Read(ref field);
        set
        {
            if (Interlocked.Exchange(ref field, value).IsIsolated != value.IsIsolated)
            {
                IsolationChanged?.Invoke();
            }
        }
    } = new();

    /// <summary>Gets or sets the <see cref="Environment.TickCount64"/> at which the last accepted heartbeat becomes too old.</summary>
    internal long HeartbeatValidUntil { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = long.MaxValue;

    /// <summary>Gets or sets the health of the brokers, by ascending id, from the controller's last heartbeat response.</summary>
    internal IReadOnlyList<BrokerCondition> Health { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <summary>
    /// Gets or sets the <see cref="Environment.TickCount64"/> at which the last heartbeat was sent whose response confirmed
    /// that the image had every change committed until then. Zero before the first such response.
    /// </summary>
    internal long MetadataConfirmedAt { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Gets whether a controller may have replaced this node's leaders without its knowledge, as after a pause.</summary>
    internal bool MayBeReplaced =>
        Connectivity is { IsQuorumStopped: false } contact && (contact.IsQuorumLost || Environment.TickCount64 > HeartbeatValidUntil);

    public ClusterImage Image
    {
        get => image;
        set
        {
            image = value;
            Looks?.Invoke();
            Interlocked.Exchange(ref changed, NewSignal()).SetResult();
        }
    }

    /// <summary>Returns whether the broker was demoted in the controller's last heartbeat response.</summary>
    internal bool IsDemoted(NodeId id) => Health.FirstOrDefault(broker => broker.Node == id) is { IsDemoted: true };

    /// <summary>Has something look at the image now, and at each later one before anybody who waits for it goes on. It must be short and must not throw.</summary>
    public void Follow(Action look)
    {
        Looks += look;
        look();
    }

    /// <summary>
    /// Waits for an image that has what the controller confirmed: its answer may be here before the change itself is. False when
    /// <paramref name="timeout"/> was over first.
    /// </summary>
    public async Task<bool> WhenAsync(Func<ClusterImage, bool> condition, TimeSpan timeout, TimeProvider time)
    {
        if (condition(image))
        {
            return true;
        }

        using var deadline = new CancellationTokenSource(timeout, time);
        while (true)
        {
            // Taken before the look at the image, so that no change is missed.
            var next = Volatile.Read(ref changed).Task;
            if (condition(image))
            {
                return true;
            }

            try
            {
                await next.WaitAsync(deadline.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return condition(image);
            }
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>Published on the event stream after the image has changed.</summary>
/// <param name="Events">What changed, in order.</param>
public sealed record MetadataChanged(ClusterImage Image, ImmutableArray<MetadataEvent> Events);
