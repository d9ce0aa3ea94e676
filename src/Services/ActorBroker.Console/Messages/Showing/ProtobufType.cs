namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>A message or an enum of a .proto file.</summary>
/// <param name="name">With its package and the messages around it, as <c>shop.Order.State</c>.</param>
internal sealed class ProtobufType(string name)
{
    public string Name => name;

    /// <summary>Of a message, by their numbers.</summary>
    public Dictionary<int, ProtobufField> Fields { get; } = [];

    /// <summary>Messages within the message, in their order.</summary>
    public List<ProtobufType> Messages { get; } = [];

    /// <summary>Of an enum: the names by their numbers; null for a message.</summary>
    public Dictionary<long, string>? Names { get; init; }
}

/// <summary>A field of a message.</summary>
/// <param name="TypeName">As the file has it: <c>int32</c>, or the name of a message or an enum.</param>
/// <param name="IsRepeated">Whether it is a list; of a map it is true as well.</param>
internal sealed record ProtobufField(string Name, string TypeName, bool IsRepeated)
{
    /// <summary>The message or enum; null for a type of Protobuf's own, and for one that no file has.</summary>
    public ProtobufType? Type { get; set; }

    /// <summary>Whether <see cref="Type"/> is an entry of a map: 1 is its key, 2 its value.</summary>
    public bool IsMap { get; init; }
}
