namespace ActorBroker.Model;

/// <summary>The names of a dead letter's headers (KIP-1191).</summary>
internal static class DeadLetterHeaders
{
    public const string Prefix = "__dlq.errors.";
    public const string Topic = Prefix + "topic";
    public const string Partition = Prefix + "partition";
    public const string Offset = Prefix + "offset";
    public const string Group = Prefix + "group";
    public const string DeliveryCount = Prefix + "delivery.count";
    public const string Message = Prefix + "message";
}
