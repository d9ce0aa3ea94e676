using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Records;
using ActorBroker.Schemas;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Messages;

/// <summary>Writes records that people typed.</summary>
internal static class MessageWriter
{
    public static async Task<StoredMessage> WriteAsync(ConsoleRequest request, NewMessage message, RecordCodec? registry)
    {
        var name = request.Route("topic");
        var topic = (await request.User.Admin.DescribeTopicsAsync([name], request.Cancellation).ConfigureAwait(false)).Single();
        ProblemException.ThrowIf(topic.Error, $"topic '{name}'");
        if (message.Partition is { } partition && (partition < 0 || partition >= topic.Partitions.Count))
        {
            throw ProblemException.BadInput($"The partition must be between 0 and {topic.Partitions.Count - 1} for topic '{name}'.");
        }

        var key = await new TypedPayload(new(name, true), message.Key, message.KeySubject, message.KeyVersion, message.KeyMessageType)
            .EncodeAsync(registry, request.Cancellation).ConfigureAwait(false) ?? Bytes(message.Key, message.Encoding, "key");
        var value = await new TypedPayload(
            new(name, false), message.Value, message.ValueSubject, message.ValueVersion, message.ValueMessageType)
            .EncodeAsync(registry, request.Cancellation).ConfigureAwait(false) ?? Bytes(message.Value, message.Encoding, "value");
        var headers = (message.Headers ?? []).Select(static header =>
            new RecordHeader(header.Key, header.Value is null ? null : (ReadOnlyMemory<byte>?)Encoding.UTF8.GetBytes(header.Value)));
        var record = new ProducerRecord(
            name, key, value, message.Partition, null,
            RecordFrame.WithoutHeaders([.. headers], message.KeySubject is not null, message.ValueSubject is not null));
        await request.WaitForWriteQuotaAsync().ConfigureAwait(false);
        await using var producer = new KafkaProducer(request.User.Producer());
        var stored = await producer.ProduceAsync(record, request.Cancellation).ConfigureAwait(false);
        return new StoredMessage(stored.Partition.Partition, stored.Offset, stored.TimestampMs);
    }

    private static ReadOnlyMemory<byte>? Bytes(string? text, string encoding, string what)
    {
        if (text is null)
        {
            return null;
        }

        try
        {
            return encoding switch
            {
                "text" => Encoding.UTF8.GetBytes(text),
                "hex" => Convert.FromHexString(string.Concat(text.Where(static one => !char.IsWhiteSpace(one)))),
                "base64" => PayloadBytes.FindBase64(text.ReplaceLineEndings("").Trim()) ?? throw new FormatException(),
                _ => throw ProblemException.BadInput($"Unknown encoding '{encoding}'.", "Use text, hex or base64."),
            };
        }
        catch (FormatException)
        {
            throw ProblemException.BadInput($"The {what} is not valid {encoding}.");
        }
    }
}
