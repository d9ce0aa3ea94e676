using System.Globalization;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Paging;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Bus;

/// <summary>Turns the messages of one batch into an entity's records, and leaves out what it has already. It does no I/O.</summary>
/// <remarks>All earlier batches must have been applied.</remarks>
internal sealed class BusAdmission(BusStore store, long nowMs)
{
    /// <summary>A longer time to live is the same as none.</summary>
    private const long MaxTtlMs = 315_360_000_000;

    private readonly Dictionary<Guid, int> origins = [];
    private readonly HashSet<PageKey> messageIds = [];

    public long NowMs => nowMs;

    public List<QueueMessage> Records { get; } = [];

    /// <summary>Gets the number of new messages among the records.</summary>
    public int Admitted { get; private set; }

    /// <summary>Adds messages.</summary>
    /// <returns>
    /// For each message, a function from the batch's first offset to its sequence number, which is 0 for a duplicate. It is exact only
    /// for a message with its own origin.
    /// </returns>
    public Func<long, long>[] Add(IReadOnlyList<QueueMessage> messages)
    {
        var (sequences, isKnown) = (new Func<long, long>[messages.Count], false);
        for (var index = 0; index < messages.Count; index++)
        {
            var (message, position) = (messages[index], Records.Count);
            sequences[index] = static _ => 0;
            if (message.Origin is { } origin && (isKnown = Find(origin) is not null))
            {
                sequences[index] = Find(origin)!;
            }
            else if (!isKnown && !IsDuplicate(message))
            {
                _ = message.Origin is { } added && origins.TryAdd(added, position);
                Records.Add(ToRecord(message));
                sequences[index] = first => first + position + 1;
                Admitted++;
            }
        }

        return sequences;
    }

    private Func<long, long>? Find(Guid origin) =>
        store.FindOrigin(origin) is { } offset ? _ => offset + 1
        : origins.TryGetValue(origin, out var position) ? first => first + position + 1
        : null;

    private bool IsDuplicate(QueueMessage message) =>
        BusRecords.IdentityOf(message, store.Settings) is { } id && (store.IsDuplicate(id, nowMs) || !messageIds.Add(id));

    /// <summary>Only a transfer has a note: a dead letter for a filter's error, or a scheduled message with its sequence number.</summary>
    private QueueMessage ToRecord(QueueMessage message)
    {
        var (settings, properties) = (store.Settings, message.Properties);
        if (settings.TtlMs is <= MaxTtlMs and { } ceiling && !(properties.TtlMs <= ceiling))
        {
            message = message with { Properties = properties with { Expiration = ceiling.ToString(CultureInfo.InvariantCulture) } };
        }

        if (settings.RequiresSession && properties.GroupId is null && message.Note?.Part is null or Subqueue.Main)
        {
            return BusRecords.WithProperties(message, BusRecords.MissingSession) with { Note = new(Part: Subqueue.DeadLetters) };
        }

        return message.Note is null && properties.ScheduledMs > nowMs && settings.Kind != BusKind.Subscription
            ? message with { Note = new(BusState.Scheduled) }
            : message;
    }
}
