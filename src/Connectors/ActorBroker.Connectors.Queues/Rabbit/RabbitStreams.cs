using System.Text;
using ActorBroker.Connect;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Connectors.Queues.Rabbit;

/// <summary>Finds out which queues are streams, and where to resume them. A stream does not remember what a consumer has read.</summary>
internal sealed class RabbitStreams(RabbitSourceOptions options, SourceTaskContext task)
{
    private const string OffsetName = "x-stream-offset";
    private const string OffsetKey = "offset";

    private static readonly Version FirstWithStreams = new(3, 9);

    private readonly Dictionary<string, StreamState?> queues = [];

    /// <summary>Checks each queue once. A declaration does not return the type, but only a stream takes an offset.</summary>
    public async Task LoadAsync(IConnection connection, CancellationToken cancellationToken)
    {
        var text = connection.ServerProperties?.TryGetValue("version", out var given) == true ? given as byte[] : null;
        var hasStreams = !Version.TryParse(Encoding.UTF8.GetString(text ?? []), out var version) || version >= FirstWithStreams;
        foreach (var queue in options.Queues.Except(queues.Keys).ToList())
        {
            Dictionary<string, object?> partition = new() { ["virtual_host"] = options.VirtualHost, ["stream"] = queue };
            queues[queue] = hasStreams && await TakesOffsetAsync(connection, queue, cancellationToken)
                ? new(partition) { Next = (await task.GetOffsetAsync(partition, cancellationToken))?.GetValueOrDefault(OffsetKey) as long? }
                : null;
        }
    }

    /// <summary>Returns whether this task reads a queue. Every consumer of a stream gets all its messages.</summary>
    public bool IsAssigned(string queue) => queues[queue] is null || task.TaskId == 0;

    /// <summary>Returns the arguments for a new consumer.</summary>
    public Dictionary<string, object?>? Resume(string queue)
    {
        queues[queue]?.ResumedAt = queues[queue]!.Next;
        return queues[queue] is { } stream ? new() { [OffsetName] = stream.Next ?? (object)options.StreamStart } : null;
    }

    /// <summary>Returns the position after a message, or null if its queue is not a stream.</summary>
    public SourcePosition? Locate(string queue, BasicDeliverEventArgs message)
    {
        if (queues[queue] is not { } stream || message.BasicProperties.Headers?.TryGetValue(OffsetName, out var header) != true
            || header is not long offset)
        {
            return null;
        }

        if (stream.ResumedAt is { } wanted && offset != wanted)
        {
            task.SetProblem($"stream {queue}", $"It continues at offset {offset}, not {wanted}. Its retention may have deleted messages.");
        }

        stream.ResumedAt = null;
        stream.Next ??= offset;
        return new(stream.Partition, new Dictionary<string, object?> { [OffsetKey] = offset + 1 });
    }

    public void OnDelivered(SourcePosition position) =>
        queues[(string)position.Partition["stream"]!]!.Next = (long)position.Offset![OffsetKey]!;

    private static async Task<bool> TakesOffsetAsync(IConnection connection, string queue, CancellationToken cancellationToken)
    {
        await using var channel = await connection.CreateChannelAsync(cancellationToken: cancellationToken);
        try
        {
            await channel.BasicQosAsync(0, 1, global: false, cancellationToken);
            Dictionary<string, object?> arguments = new() { [OffsetName] = "next" };
            await channel.BasicConsumeAsync(queue, false, "", arguments, new AsyncDefaultBasicConsumer(channel), cancellationToken);
            return true;
        }
        catch (OperationInterruptedException error) when (error.ShutdownReason?.ReplyCode == Constants.PreconditionFailed)
        {
            return false;
        }
    }

    private sealed record StreamState(Dictionary<string, object?> Partition)
    {
        /// <summary>Gets or sets the first offset that Kafka does not have yet.</summary>
        public long? Next { get; set; }

        /// <summary>Gets or sets the offset that a new consumer has requested, until its first message.</summary>
        public long? ResumedAt { get; set; }
    }
}
