using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Paging;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Bus;

/// <summary>A change of an entry that takes effect when its record is in the log.</summary>
/// <param name="Properties">The application properties to add or replace.</param>
internal sealed record BusMove(BusEntry Entry, BusState State, Subqueue Part, FieldTable? Properties = null)
{
    public bool IsActivation => Entry.State == BusState.Scheduled && State == BusState.Active;

    /// <summary>Gets whether a dead letter becomes a new message, without its reason and its history.</summary>
    public bool IsReplay { get; init; }

    /// <summary>Gets the time for which an abandoned message is scheduled.</summary>
    public long? RetryAtMs { get; init; }
}

/// <summary>Creates and verifies the records that an entity writes about its messages. See docs/formats/service-bus.md.</summary>
internal static class BusRecords
{
    public const string ReasonProperty = "DeadLetterReason";
    public const string DescriptionProperty = "DeadLetterErrorDescription";

    private const int SignatureBytes = 16;

    public static FieldTable Reason(string reason, string description) =>
        FieldTable.Of((ReasonProperty, reason), (DescriptionProperty, description));

    public static FieldTable MissingSession =>
        Reason("Session id is null.", "The entity requires sessions, but the message has no SessionId.");

    /// <summary>Returns the records that store a move.</summary>
    /// <param name="read">Returns the entry's message. It is not called if the records do not need it.</param>
    public static QueueMessage[] Of(BusMove move, Func<BusEntry, QueueMessage> read, long nowMs)
    {
        var entry = move.Entry;
        if (move.State == BusState.Finished)
        {
            return [Finish([entry.Sequence])];
        }

        var message = WithProperties(read(entry), move.Properties) with { Origin = null };
        if (move.IsReplay)
        {
            var headers = message.Properties.Headers?.Without(ReasonProperty).Without(DescriptionProperty);
            message = message with { Hops = 0, Properties = message.Properties with { Headers = headers } };
        }

        if (move.IsActivation || move.IsReplay)
        {
            // The note keeps the message from restarting its window of duplicate detection.
            BusNote active = entry.IsDelayed
                ? new() { EnqueuedMs = entry.EnqueuedMs, DeliveryCount = entry.DeliveryCount }
                : new() { EnqueuedMs = nowMs };
            return [message with { Note = active }, Finish([entry.Sequence])];
        }

        if (move.RetryAtMs is { } retryAtMs)
        {
            message = message with { Properties = message.Properties with { ScheduledMs = retryAtMs } };
        }

        var note = new BusNote(move.State, move.Part)
        {
            Sequence = entry.Sequence, EnqueuedMs = entry.EnqueuedMs, DeliveryCount = entry.DeliveryCount,
        };
        return [message with { Note = note }];
    }

    /// <summary>Returns a record that removes the entries with some sequence numbers.</summary>
    public static QueueMessage Finish(IReadOnlyList<long> sequences)
    {
        var body = new byte[sequences.Count * sizeof(long)];
        for (var index = 0; index < sequences.Count; index++)
        {
            BinaryPrimitives.WriteInt64BigEndian(body.AsSpan(index * sizeof(long)), sequences[index]);
        }

        return new("", "", MessageProperties.None, body) { Note = new(BusState.Finished) };
    }

    public static IEnumerable<long> ReadFinished(ReadOnlyMemory<byte> body) => Enumerable.Range(0, body.Length / sizeof(long))
        .Select(index => BinaryPrimitives.ReadInt64BigEndian(body.Span[(index * sizeof(long))..]));

    /// <summary>Returns a record that sets a session's state, and removes it if the state is null.</summary>
    public static QueueMessage SessionState(string session, byte[]? state) => new("", session, new() { GroupId = session }, state)
    {
        Note = new(state is null ? BusState.Finished : BusState.SessionState),
    };

    public static QueueMessage WithProperties(QueueMessage message, FieldTable? changes)
    {
        if (changes is not { Count: > 0 })
        {
            return message;
        }

        var kept = (message.Properties.Headers?.Fields ?? []).Where(field => !changes.TryGet(field.Key, out _));
        return message with { Properties = message.Properties with { Headers = new([.. kept, .. changes.Fields]) } };
    }

    /// <summary>Returns the id under which a text is indexed.</summary>
    public static PageKey Digest(string text) => PageKey.Of(new(SHA256.HashData(RawText.Encode(text)).AsSpan(0, 16)));

    /// <summary>Returns what a message shares with its duplicates; null if it cannot have any.</summary>
    public static PageKey? IdentityOf(QueueMessage message, BusEntity settings)
    {
        if (!settings.DetectsDuplicates || message.Properties.MessageId is not { Length: > 0 } id)
        {
            return null;
        }

        // A session id is also the partition key.
        var key = settings.Annotations["EnablePartitioning"] is true ? message.Properties.GroupId ?? message.RoutingKey : "";
        return Digest($"{key.Length} {key}{id}");
    }

    public static QueueMessage Sign(QueueMessage message, Guid secret) =>
        message.Note is { } note ? message with { Note = note with { Signature = SignatureOf(message, secret) } } : message;

    /// <summary>Makes a record an ordinary message unless the entity has written its note.</summary>
    public static QueueMessage Verify(QueueMessage message, Guid secret) =>
        message.Note is not { } note || CryptographicOperations.FixedTimeEquals(note.Signature, SignatureOf(message, secret))
            ? message
            : message with { Note = null };

    private static byte[] SignatureOf(QueueMessage message, Guid secret)
    {
        var note = message.Note!;
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, secret.ToByteArray());
        hash.AppendData(Encoding.UTF8.GetBytes(FormattableString.Invariant(
            $"{note.State}\n{note.Part}\n{note.Sequence}\n{note.EnqueuedMs}\n{note.DeliveryCount}\n{note.TargetSequence}\n")));
        hash.AppendData(RawText.Encode($"{note.Target}\n{message.Properties.GroupId}\n"));
        hash.AppendData(message.Body.Span);
        return hash.GetHashAndReset()[..SignatureBytes];
    }
}
