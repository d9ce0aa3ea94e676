using System.Globalization;
using System.Text;
using ActorBroker.Client;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages;
using ActorBroker.WebConsole.Messages.Masking;
using ActorBroker.WebConsole.Messages.Reading;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Groups;

/// <summary>Sends dead letters back. The dead letter stays where it is.</summary>
internal static class DeadLetterReturn
{
    /// <summary>Of the headers that tell where a dead letter comes from.</summary>
    private const string Prefix = Model.DeadLetterHeaders.Prefix;

    public static async Task<ResentMessage> SendAsync(ConsoleRequest request, ResendBody body)
    {
        // Nobody sees these records here, so nothing of them is hidden.
        var reader = new MessageReader(
            request.User.Client(), request.User.Admin, new MessagePresenter(new RecordMask([], body.Topic), null), request.Services.Time,
            request.EnsureMayRead);
        var letter = await reader.ReadOneAsync(body.Topic, body.Partition, body.Offset, request.Cancellation).ConfigureAwait(false)
            ?? throw ProblemException.NotFound($"{body.Topic}-{body.Partition} has no record at offset {body.Offset}.");
        var topic = Header(letter, "topic");
        if (topic is null || Header(letter, "group") != request.Route("group"))
        {
            throw ProblemException.BadInput($"This record is not a dead letter of group '{request.Route("group")}'.");
        }

        var record = letter;
        if (letter is { Key: null, Value: null })
        {
            // The group does not copy records: the original one is still in its place, or lost.
            record = int.TryParse(Header(letter, "partition"), CultureInfo.InvariantCulture, out var partition) && long.TryParse(Header(letter, "offset"), CultureInfo.InvariantCulture, out var offset)
                ? await reader.ReadOneAsync(topic, partition, offset, request.Cancellation).ConfigureAwait(false) : null;
            record = record ?? throw ProblemException.NotFound("The dead letter contains no copy of the record, and the original has been deleted.");
        }

        await request.WaitForWriteQuotaAsync().ConfigureAwait(false);
        await using var producer = new KafkaProducer(request.User.Producer());
        var stored = await producer.ProduceAsync(
            new ProducerRecord(topic, record.Key, record.Value, Headers: [.. record.Headers.Where(static header => !header.Key.StartsWith(Prefix, StringComparison.Ordinal))]), request.Cancellation).ConfigureAwait(false);
        return new ResentMessage(stored.Partition.Topic, stored.Partition.Partition, stored.Offset);
    }

    private static string? Header(ConsumeResult record, string name) =>
        record.Headers.LastOrDefault(header => header.Key == Prefix + name).Value is { } value ? Encoding.UTF8.GetString(value.Span) : null;
}
