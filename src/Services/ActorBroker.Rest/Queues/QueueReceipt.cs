using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Queues;

/// <summary>Identifies one delivery of a record, and the node whose reader holds its lock.</summary>
internal readonly record struct QueueReceipt(int NodeId, Guid Reader, int Partition, long Offset, short Delivery)
{
    public static QueueReceipt Parse(string text) =>
        text.Split('.', 6) is [var node, var reader, var partition, var offset, var delivery]
        && int.TryParse(node, out var nodeId) && Guid.TryParseExact(reader, "N", out var readerId) && int.TryParse(partition, out var index)
        && long.TryParse(offset, out var position) && short.TryParse(delivery, out var count)
            ? new QueueReceipt(nodeId, readerId, index, position, count)
            : throw RestErrors.Create(400, $"'{text}' is not a valid receipt. Send the \"receipt\" field of a received record.");

    public override string ToString() => $"{NodeId}.{Reader:N}.{Partition}.{Offset}.{Delivery}";
}
