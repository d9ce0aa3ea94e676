using System.Globalization;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>A database transaction of which some changes were read.</summary>
/// <param name="Session">The JSON of its <c>lsid</c>.</param>
internal sealed record MongoTransaction(string Session, long Number)
{
    public string Id { get; } = $"{Session}:{Number}";

    public long TimeMs { get; init; }

    /// <summary>Gets the records of each collection. It is empty unless the connector provides transaction metadata.</summary>
    public Dictionary<string, long> Counts { get; init; } = [];

    public long Total { get; set; }
}

/// <summary>The position after the records that were read so far, in Debezium's form.</summary>
internal sealed class MongoOffset
{
    private const string OrderPrefix = "transaction_data_collection_order_";
    private const string TokenName = "resume_token";

    /// <summary>Gets the resume token. All of its fields count: without <c>_typeBits</c>, MongoDB rejects some tokens.</summary>
    public RawDocument Token { get; private set; }

    /// <summary>Gets the cluster time of the last event, or null if the token is that of a batch.</summary>
    public long? EventTime { get; private set; }

    /// <summary>Gets or sets the cluster time at which to start if there is no token.</summary>
    public long? StartTime { get; set; }

    public bool InSnapshot { get; set; }

    /// <summary>Gets or sets the sort key of the collection that the snapshot is reading. The collections before it are done.</summary>
    public string? SnapshotCollection { get; set; }

    /// <summary>Gets or sets the last <c>_id</c> that was read from that collection, if it is read in their order.</summary>
    public RawElement SnapshotKey { get; set; }

    /// <summary>Gets or sets the largest <c>_id</c> when that scan started. Larger ones are newer, so the stream has them.</summary>
    public RawElement SnapshotMaxKey { get; set; }

    public MongoTransaction? Transaction { get; set; }

    /// <summary>Gets or sets the next offset in the signal topic.</summary>
    public long? SignalPosition { get; set; }

    public IncrementalQueue Incremental { get; } = new();

    /// <summary>Gets the cluster time of the position.</summary>
    public long Time => EventTime ?? (Token.Exists ? TimeOf(Token) : StartTime ?? 0);

    /// <summary>Returns the cluster time in a token, which follows a type byte in the hex of <c>_data</c>; otherwise 0.</summary>
    public static long TimeOf(RawDocument token) => token["_data"u8].Utf8 is [(byte)'8', (byte)'2', .. { Length: >= 16 } hex]
        && long.TryParse(hex[..16], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var time) ? time : 0;

    /// <exception cref="ArgumentException">The offset is invalid.</exception>
    public static MongoOffset Parse(IReadOnlyDictionary<string, object?> stored)
    {
        var offset = new MongoOffset { InSnapshot = stored.GetValueOrDefault("initsync") is true or "true" };
        if (NumberOf(stored, "sec") is > 0 and var seconds)
        {
            offset.EventTime = (seconds << 32) | (uint)Math.Max(0, NumberOf(stored, "ord"));
        }

        offset.SnapshotCollection = stored.GetValueOrDefault("snapshot_collection") as string;
        offset.SnapshotKey = ParseDocument(stored, "snapshot_last_key")["_id"u8];
        offset.SnapshotMaxKey = ParseDocument(stored, "snapshot_max_key")["_id"u8];
        offset.SignalPosition = NumberOf(stored, SignalTopic.OffsetMember) is >= 0 and var position ? position : null;
        offset.Incremental.Load(stored);
        offset.Transaction = ParseTransaction(stored);

        // Older versions stored only the hex of _data.
        offset.Token = stored.GetValueOrDefault(TokenName) is string { Length: > 0 } hex && hex.All(char.IsAsciiHexDigit)
            ? new(new BsonDocument("_data", hex).ToBson())
            : ParseDocument(stored, TokenName);
        if (!offset.Token.Exists)
        {
            // The changes of a transaction share one time, so it may be only partly delivered.
            var isPartial = offset.Transaction is not null || stored.GetValueOrDefault("tx_ord") is not null;
            offset.StartTime = offset.EventTime + (isPartial ? 0 : 1);
        }

        return offset.Token.Exists || offset.StartTime is not null || offset.InSnapshot
            ? offset
            : throw new ArgumentException("The offset needs a resume_token, or the cluster time of the last change in sec and ord.");
    }

    public void MoveTo(RawDocument token, long? eventTime = null) => (Token, EventTime, StartTime) = (token, eventTime, null);

    public Dictionary<string, object?> ToStored()
    {
        var time = EventTime ?? StartTime - 1;
        var stored = new Dictionary<string, object?> { ["sec"] = time >>> 32 ?? -1, ["ord"] = time is null ? -1L : (uint)time };
        if (Token.Exists)
        {
            stored[TokenName] = Token.ToBase64();
        }

        if (InSnapshot)
        {
            stored["initsync"] = true;
            stored["snapshot_collection"] = SnapshotCollection;
            stored["snapshot_last_key"] = SnapshotKey.Exists ? RawDocument.Of([SnapshotKey]).ToBase64() : null;
            stored["snapshot_max_key"] = SnapshotKey.Exists && SnapshotMaxKey.Exists ? RawDocument.Of([SnapshotMaxKey]).ToBase64() : null;
        }

        if (Transaction is { } transaction)
        {
            (stored["lsid"], stored["txnNumber"]) = (transaction.Session, transaction.Number);
            foreach (var (collection, count) in transaction.Counts)
            {
                (stored["transaction_id"], stored[OrderPrefix + collection]) = (transaction.Id, count);
            }
        }

        if (SignalPosition is { } position)
        {
            stored[SignalTopic.OffsetMember] = position;
        }

        Incremental.Store(stored);
        return stored;
    }

    private static MongoTransaction? ParseTransaction(IReadOnlyDictionary<string, object?> stored)
    {
        var id = stored.GetValueOrDefault("transaction_id") as string
            ?? (stored.GetValueOrDefault("lsid") is string session ? $"{session}:{NumberOf(stored, "txnNumber")}" : "");
        var colon = id.LastIndexOf(':');
        if (colon < 0 || !long.TryParse(id[(colon + 1)..], CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        var counts = stored.Keys.Where(static name => name.StartsWith(OrderPrefix, StringComparison.Ordinal))
            .ToDictionary(static name => name[OrderPrefix.Length..], name => NumberOf(stored, name));
        return new(id[..colon], number) { Counts = counts, Total = counts.Values.Sum(), TimeMs =
            Math.Max(0, NumberOf(stored, "sec")) * 1000 };
    }

    private static long NumberOf(IReadOnlyDictionary<string, object?> stored, string name) => stored.GetValueOrDefault(name) switch
    {
        null => -1,
        long number => number,
        int number => number,
        string text when long.TryParse(text, CultureInfo.InvariantCulture, out var number) => number,
        _ => throw new ArgumentException($"The offset's {name} must be an integer."),
    };

    private static RawDocument ParseDocument(IReadOnlyDictionary<string, object?> stored, string name)
    {
        try
        {
            return stored.GetValueOrDefault(name) is { } value ? RawDocument.FromBase64($"{value}") : default;
        }
        catch (FormatException error)
        {
            throw new ArgumentException($"The offset's {name} is not the base64 of a BSON document.", error);
        }
    }
}
