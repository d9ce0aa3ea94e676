using System.Text.RegularExpressions;
using ActorBroker.FaultHarness;

namespace ActorBroker.Guarantees;

/// <summary>Finds a flow's messages in records, responses and files, and records them in its history. It is thread-safe.</summary>
internal sealed partial class Recorder(Promise promise)
{
    /// <summary>Ids are unique in the process, so a message that reaches another flow's reader is an anomaly.</summary>
    private static int lastId;

    private volatile string[]? stored;

    public History History { get; } = new(promise);

    /// <summary>Gets the acknowledged messages that have neither arrived nor been written off.</summary>
    public List<string> Missing => History.Undelivered;

    public static IEnumerable<string> IdsIn(string? text) => Id().Matches(text ?? "").Select(match => match.Value);

    /// <summary>Records a new message, and returns its body.</summary>
    public string Send(int lane) => $$"""{"id":"{{History.Send(lane, $"msg{Interlocked.Increment(ref lastId):D7}")}}"}""";

    public void Acknowledge(string body) => History.Acknowledge(IdsIn(body).Single());

    /// <summary>Records the messages that a reader has received after its position.</summary>
    public void Receive(string? text, bool isFlagged = false) => IdsIn(text).ToList().ForEach(id => History.Deliver(id, isFlagged));

    /// <summary>Records the whole content of a topic, a table or a file. Only its new messages count as deliveries.</summary>
    public void ReceiveAll(string? text)
    {
        var earlier = stored ?? [];
        stored = [.. IdsIn(text)];
        stored.Except(earlier).ToList().ForEach(id => History.Deliver(id));
    }

    /// <summary>Stops expecting messages whose loss the product has reported.</summary>
    public void WriteOff(IEnumerable<string> ids) => ids.ToList().ForEach(id => History.Add(new(EntryKind.WrittenOff, id)));

    /// <summary>Records an anomaly that the messages do not show.</summary>
    public void Report(string anomaly) => History.Add(new(EntryKind.Reported, anomaly));

    /// <summary>Completes the history with the latest content that <see cref="ReceiveAll"/> got.</summary>
    /// <param name="isComplete">Whether that content must have every acknowledged message.</param>
    public void Close(bool isComplete)
    {
        History.Add(new(EntryKind.Audit));
        Array.ForEach(stored ?? [], id => History.Add(new(EntryKind.Stored, id)));
        if (stored is not null && isComplete)
        {
            History.Add(new(EntryKind.ReadBack));
        }
    }

    [GeneratedRegex(@"msg\d{7}")]
    private static partial Regex Id();
}
