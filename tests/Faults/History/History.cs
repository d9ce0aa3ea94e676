using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.FaultHarness;

/// <summary>Records what a workload's clients did and saw. It is thread-safe.</summary>
/// <remarks>Every attempt has a new id, so a repeated id is never the result of the workload's own retry.</remarks>
internal sealed class History(Promise promise)
{
    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        Converters = { new JsonStringEnumConverter() },
    };

    private readonly Lock gate = new();
    private readonly List<Entry> entries = [];
    private readonly Dictionary<string, Message> messages = [];

    /// <summary>The position at which each lane sent its latest message that has completed its whole path.</summary>
    private readonly Dictionary<int, int> progress = [];

    public Promise Promise => promise;

    public int Position => Read(() => entries.Count);

    public IReadOnlyList<Entry> Entries => Read(entries.ToList);

    public List<string> Acknowledged => IdsOf(static message => message.IsAcknowledged);

    /// <summary>Gets the acknowledged messages that have been neither delivered nor written off.</summary>
    public List<string> Undelivered => IdsOf(static message => message is { IsAcknowledged: true, Deliveries: 0, IsWrittenOff: false });

    /// <summary>Records a new message, and returns its id.</summary>
    /// <param name="id">Null to generate one.</param>
    public string Send(int lane, string? id = null)
    {
        lock (gate)
        {
            id ??= $"n{lane}-{messages.Count}";
            messages.Add(id, new Message(lane, entries.Count));
            entries.Add(new(EntryKind.Sent, id) { Lane = lane });
            return id;
        }
    }

    public void Acknowledge(string id, long? offset = null) => Add(new(EntryKind.Acknowledged, id) { Offset = offset });

    public void Deliver(string id, bool isFlagged = false) => Add(new(EntryKind.Delivered, id) { IsFlagged = isFlagged });

    public void Add(Entry entry)
    {
        lock (gate)
        {
            entries.Add(entry);
            if (entry.Kind != EntryKind.Stored && messages.TryGetValue(entry.Id, out var message))
            {
                message.IsWrittenOff |= entry.Kind == EntryKind.WrittenOff;
                message.IsAcknowledged |= entry.Kind == EntryKind.Acknowledged;
                message.Deliveries += entry.Kind == EntryKind.Delivered ? 1 : 0;
                if (message.IsAcknowledged && (message.Deliveries > 0 || !promise.HasReceivers))
                {
                    progress[message.Lane] = Math.Max(progress.GetValueOrDefault(message.Lane), message.SentAt);
                }
            }
        }
    }

    /// <summary>Counts a message as the progress of a lane that only receives.</summary>
    public void Advance(int lane, string id)
    {
        lock (gate)
        {
            progress[lane] = Math.Max(progress.GetValueOrDefault(lane, -1), messages.GetValueOrDefault(id)?.SentAt ?? -1);
        }
    }

    public int DeliveriesOf(string id) => Read(() => messages[id].Deliveries);

    /// <summary>Returns whether a message that a lane sent at or after a position was acknowledged and delivered.</summary>
    public bool HasProgressed(int lane, int position) => Read(() => progress.GetValueOrDefault(lane, -1) >= position);

    /// <summary>Writes one JSON object for each entry.</summary>
    public void Save(string path) => File.WriteAllLines(path, Entries.Select(static entry => JsonSerializer.Serialize(entry, Json)));

    private List<string> IdsOf(Func<Message, bool> filter) =>
        Read(() => messages.Where(message => filter(message.Value)).Select(static message => message.Key).ToList());

    private T Read<T>(Func<T> query)
    {
        lock (gate)
        {
            return query();
        }
    }

    private sealed record Message(int Lane, int SentAt)
    {
        public bool IsAcknowledged { get; set; }

        public bool IsWrittenOff { get; set; }

        public int Deliveries { get; set; }
    }
}
