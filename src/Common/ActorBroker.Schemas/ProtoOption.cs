using Google.Protobuf;

namespace ActorBroker.Schemas;

/// <summary>An option as it is written, or one field of a message value.</summary>
/// <param name="Path">The parts of the name. An extension keeps its brackets: <c>(a.b)</c>, or <c>[a.b]</c> in a value.</param>
internal sealed record ProtoOption(string[] Path, ProtoValue Value)
{
    public string Name => string.Join('.', Path);

    public static bool IsExtension(string part) => part[0] is '(' or '[';
}

internal abstract record ProtoValue
{
    /// <summary>Returns the items of a list, or this value as the only item.</summary>
    public IReadOnlyList<ProtoValue> AsItems() => this is ProtoList list ? list.Items : [this];
}

/// <summary>A number, a Boolean or the name of an enum value.</summary>
internal sealed record ProtoWord(string Text) : ProtoValue;

internal sealed record ProtoString(ByteString Bytes) : ProtoValue;

internal sealed record ProtoList(IReadOnlyList<ProtoValue> Items) : ProtoValue;

internal sealed record ProtoAggregate(IReadOnlyList<ProtoOption> Fields) : ProtoValue;
