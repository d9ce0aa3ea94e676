namespace ActorBroker.Model.Budgets;

/// <summary>The client that creates an object.</summary>
internal sealed record Creator(string Principal, string ClientId, string Host);

/// <summary>Finds the client that creates most objects of a use, in bounded memory (Misra-Gries). This class is thread-safe.</summary>
internal sealed class CreatorTally
{
    private const int MaxClients = 16;

    /// <summary>Fewer objects are not a leak.</summary>
    private const int MinCount = 100;

    private readonly Dictionary<MemoryUse, Dictionary<Creator, long>> byUse = [];

    public void Count(MemoryUse use, Creator creator)
    {
        // A client that leaks ids often numbers its client id too.
        creator = creator with { ClientId = Generalize(creator.ClientId) };
        lock (byUse)
        {
            var counts = byUse.GetValueOrDefault(use) ?? (byUse[use] = []);
            counts[creator] = counts.GetValueOrDefault(creator) + 1;
            if (counts.Count > MaxClients)
            {
                byUse[use] = counts.Where(static one => one.Value > 1).ToDictionary(static one => one.Key, static one => one.Value - 1);
            }
        }
    }

    /// <summary>Returns a sentence about the client with the most objects; null if none stands out.</summary>
    public string? Describe(MemoryUse use)
    {
        lock (byUse)
        {
            var (top, count) = (byUse.GetValueOrDefault(use) ?? []).OrderByDescending(static one => one.Value).FirstOrDefault();
            var what = use == MemoryUse.Groups ? "groups" : use == MemoryUse.Transactions ? "transactional ids" : "producer ids";
            return count < MinCount
                ? null
                : $"client '{top.ClientId}' of {top.Principal} at {top.Host} has created at least {count} {what}";
        }
    }

    private static string Generalize(string clientId)
    {
        var stem = clientId.AsSpan(0, Math.Min(clientId.Length, 100));
        stem = stem.IndexOfAnyInRange('0', '9') is >= 0 and var digit ? stem[..digit] : stem;
        var text = string.Concat(stem.ToString().Select(static letter => char.IsControl(letter) ? '?' : letter));
        return stem.Length < clientId.Length ? $"{text}*" : text;
    }
}
