using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Wire;
using Amqp.Types;

namespace ActorBroker.Azure.Nodes;

/// <summary>A request to <c>$cbs</c> or a management node.</summary>
/// <param name="Properties">The application properties.</param>
/// <param name="Body">The value of the body, as AMQPNetLite decodes it.</param>
internal sealed record ManagementRequest(object? MessageId, string? ReplyTo, Map Properties, object? Body)
{
    public string Operation => Text("operation") ?? "";

    public string? To { get; init; }

    public string? Subject { get; init; }

    /// <summary>Gets the id of the transaction that the request is part of; null for none.</summary>
    public byte[]? TransactionId { get; init; }

    /// <exception cref="ConditionException">The message is malformed.</exception>
    public static ManagementRequest Decode(ReadOnlySpan<byte> payload)
    {
        var sections = MessageSections.Split(payload);
        var fields = sections.Properties.Items;
        var id = fields.Next();
        fields.Next();
        var to = fields.Next().Text;
        var subject = fields.Next().Text;
        return new(
            id.IsNull ? null : new PreEncoded(id.Bytes.ToArray()), fields.Next().Text,
            (Map?)TypeCodec.Decode(sections.ApplicationProperties) ?? [], TypeCodec.Decode(sections.BodyValue))
        {
            To = to,
            Subject = subject,
        };
    }

    /// <summary>Returns an application property that is a string, a symbol or binary; null otherwise.</summary>
    public string? Text(string name) => MapLookup.AsText(Properties.Find(name));
}

/// <summary>A successful response. A node reports an error by throwing it.</summary>
/// <param name="Body">A map, or null. A .NET array in it, other than of bytes or objects, is written as an AMQP array.</param>
internal sealed record NodeResponse(Map? Body = null, int Status = 200)
{
    public static NodeResponse NoContent { get; } = new(null, 204);

    /// <summary>Gets a body that is not a map, which only RabbitMQ's management node has.</summary>
    public object? Value { get; init; }
}
