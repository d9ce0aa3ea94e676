using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>
/// What a controller remembers of its brokers' heartbeats, as an immutable value. It is not part of the image: a new controller begins with none, and gives
/// each broker a whole timeout from the moment it first looks.
/// </summary>
public sealed class BrokerSessions
{
    private readonly int timeoutMs;
    private readonly ImmutableDictionary<NodeId, Session> sessions;

    /// <param name="timeoutMs">How long a broker may be silent (<c>broker.session.timeout.ms</c>).</param>
    public BrokerSessions(int timeoutMs)
        : this(timeoutMs, ImmutableDictionary<NodeId, Session>.Empty)
    {
    }

    private BrokerSessions(int timeoutMs, ImmutableDictionary<NodeId, Session> sessions) => (this.timeoutMs, this.sessions) = (timeoutMs, sessions);

    private sealed record Session(MonotonicTime LastContactAt, bool WasHeard)
    {
        /// <summary>The metadata that the broker has applied.</summary>
        public long MetadataVersion { get; init; }

        /// <summary>It has no room for records.</summary>
        public bool IsFull { get; init; }

        /// <summary>The metadata in which the broker's leaders have moved away; null while it is not stopping.</summary>
        public long? ShutdownVersion { get; init; }
    }

    /// <summary>The broker was heard of.</summary>
    public BrokerSessions Touch(NodeId id, long metadataVersion, bool isFull, MonotonicTime now) =>
        With(id, new Session(now, WasHeard: true) { MetadataVersion = metadataVersion, IsFull = isFull, ShutdownVersion = sessions.GetValueOrDefault(id)?.ShutdownVersion });

    /// <summary>A new incarnation has registered.</summary>
    public BrokerSessions Begin(NodeId id, MonotonicTime now) => With(id, new Session(now, WasHeard: true));

    /// <summary>The broker is known to be gone, or fenced: another incarnation may take its place at once.</summary>
    public BrokerSessions End(NodeId id) => new(timeoutMs, sessions.Remove(id));

    /// <summary>From now on the silence of unfenced brokers counts that were not heard of yet.</summary>
    public BrokerSessions Watch(ClusterImage image, MonotonicTime now) => image.Brokers.Values
        .Where(broker => !broker.Fenced && !sessions.ContainsKey(broker.Id))
        .Aggregate(this, (watched, broker) => watched.With(broker.Id, new Session(now, WasHeard: false)));

    /// <summary>Notes the metadata that the others have to know before the broker may stop; the first note stays.</summary>
    public BrokerSessions NoteShutdown(NodeId id, long version) =>
        sessions.GetValueOrDefault(id) is { ShutdownVersion: null } session ? With(id, session with { ShutdownVersion = version }) : this;

    /// <summary>
    /// Whether the broker was heard of, by this controller, within the timeout. A broker that only an earlier controller has heard of
    /// does not count: after a power cut all of them come back as new incarnations, and none of the old ones lives.
    /// </summary>
    public bool IsAlive(NodeId id, MonotonicTime now) =>
        sessions.GetValueOrDefault(id) is { WasHeard: true } session && now - session.LastContactAt < timeoutMs;

    /// <summary>For how long nothing was heard of the broker; null when this controller never heard of it.</summary>
    public long? SilenceMs(NodeId id, MonotonicTime now) => sessions.GetValueOrDefault(id) is { WasHeard: true } session ? now - session.LastContactAt : null;

    /// <summary>Whether the broker has room for records, as far as this controller has heard.</summary>
    public bool HasRoom(NodeId id) => sessions.GetValueOrDefault(id) is not { IsFull: true };

    /// <summary>The unfenced brokers that have been silent for too long, lowest id first.</summary>
    public IReadOnlyList<NodeId> Expired(ClusterImage image, MonotonicTime now) =>
    [
        .. image.Brokers.Values.Where(broker => !broker.Fenced && sessions.TryGetValue(broker.Id, out var session) && now - session.LastContactAt >= timeoutMs)
            .Select(broker => broker.Id).Order(),
    ];

    /// <summary>Whether all other active brokers have learned that the broker's leaders moved away.</summary>
    public bool IsShutdownKnown(ClusterImage image, NodeId id)
    {
        var wanted = sessions.GetValueOrDefault(id)?.ShutdownVersion ?? 0;
        return image.Brokers.Values.Where(other => other.Id != id && other.IsActive)
            .All(other => sessions.GetValueOrDefault(other.Id)?.MetadataVersion >= wanted);
    }

    private BrokerSessions With(NodeId id, Session session) => new(timeoutMs, sessions.SetItem(id, session));
}
