using System.Net;
using ActorBroker.Model;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Auditing;

/// <summary>Something that somebody may not do.</summary>
internal readonly record struct RefusedRight(Principal Principal, IPAddress Host, AclOperation Operation, Resource Resource)
{
    /// <summary>Gets the port, so that a denial on one does not hide the same denial on another.</summary>
    public string? Listener { get; init; }

    /// <summary>Gets the reason if it is not the authorizer's.</summary>
    public string? Reason { get; init; }
}

/// <summary>
/// Tells the first refusal of a kind from those that follow, which are counted for a minute: a client that is refused asks again and again. Bounded: while more kinds come than are remembered, the new ones
/// are counted together. Any thread.
/// </summary>
internal sealed class RefusalCounter(TimeProvider time)
{
    public const int MostKinds = 500;

    /// <summary>How long a kind is counted.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly Dictionary<RefusedRight, Counted> kinds = [];
    private long others;

    /// <summary>Whether this one is to be told; else it is counted.</summary>
    public bool IsFirst(in AuditedClient client, in RefusedRight refusal)
    {
        lock (gate)
        {
            if (kinds.TryGetValue(refusal, out var counted))
            {
                counted.Repeated++;
                return false;
            }

            if (kinds.Count >= MostKinds)
            {
                others++;
                return false;
            }

            kinds.Add(refusal, new Counted(client, MonotonicTime.Of(time)));
            return true;
        }
    }

    /// <summary>Takes out the kinds whose time is over, with how often they were repeated.</summary>
    /// <param name="others">Refusals that there was no place for.</param>
    /// <param name="isLast">All of them.</param>
    public List<(AuditedClient Client, RefusedRight Refusal, long Repeated)> TakeOver(bool isLast, out long others)
    {
        lock (gate)
        {
            var now = MonotonicTime.Of(time);
            var over = kinds.Where(kind => isLast || now - kind.Value.Since >= Window.TotalMilliseconds).ToList();
            over.ForEach(kind => kinds.Remove(kind.Key));
            (others, this.others) = (over.Count > 0 ? this.others : 0, over.Count > 0 ? 0 : this.others);
            return [.. over.Where(static kind => kind.Value.Repeated > 0).Select(static kind => (kind.Value.Client, kind.Key, kind.Value.Repeated))];
        }
    }

    private sealed class Counted(AuditedClient client, MonotonicTime since)
    {
        public AuditedClient Client => client;

        public MonotonicTime Since => since;

        public long Repeated { get; set; }
    }
}
