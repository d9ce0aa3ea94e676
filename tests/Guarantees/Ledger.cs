using System.Text.RegularExpressions;

namespace ActorBroker.Guarantees;

/// <summary>Records which messages of a flow were acknowledged and received. This class is thread-safe.</summary>
internal sealed partial class Ledger
{
    private readonly Lock gate = new();
    private readonly HashSet<string> owed = [];
    private readonly HashSet<string> received = [];
    private int count;

    /// <summary>Gets the acknowledged messages that have neither arrived nor been written off.</summary>
    public string[] Missing
    {
        get
        {
            lock (gate)
            {
                return [.. owed.Except(received).Order(StringComparer.Ordinal)];
            }
        }
    }

    public static IEnumerable<string> IdsIn(string? text) => Id().Matches(text ?? "").Select(match => match.Value);

    /// <summary>Returns a new message. Every attempt has a new id, so an earlier attempt cannot hide a loss.</summary>
    public string NextBody() => $$"""{"id":"msg{{Interlocked.Increment(ref count):D5}}"}""";

    public void Acknowledge(string body) => Change(() => owed.UnionWith(IdsIn(body)));

    /// <summary>Notes all messages in a record, a response or a file.</summary>
    public void Receive(string? text) => Change(() => received.UnionWith(IdsIn(text)));

    /// <summary>Stops expecting messages whose loss the product has reported.</summary>
    public void WriteOff(IEnumerable<string> ids) => Change(() => owed.ExceptWith(ids));

    [GeneratedRegex(@"msg\d{5}")]
    private static partial Regex Id();

    private void Change(Action change)
    {
        lock (gate)
        {
            change();
        }
    }
}
