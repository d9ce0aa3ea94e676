using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ActorBroker.Engine.Remoting;

/// <summary>
/// Stands where Akka.NET has a serialiser that finds types by their names: what nobody bound to one of ours neither leaves the node nor is made from bytes.
/// It keeps the other's id, so that messages of such a peer end here and not at "no serializer with that id".
/// </summary>
public abstract class RefusingSerializer(ExtendedActorSystem system, int id, string instead) : SerializerWithStringManifest(system)
{
    public sealed override int Identifier => id;

    public sealed override string Manifest(object o) => "";

    /// <exception cref="SerializationException">Always.</exception>
    public sealed override byte[] ToBinary(object obj) =>
        throw new SerializationException($"{obj?.GetType().FullName ?? "null"} must not be sent to another node: {instead}");

    /// <exception cref="SerializationException">Always.</exception>
    public sealed override object FromBinary(byte[] bytes, string manifest) =>
        throw new SerializationException($"a message with manifest '{PrintedManifest.Of(manifest)}' was rejected: {instead}");
}

/// <summary>In place of Newtonsoft's JSON, the serialiser of whatever is bound to no other.</summary>
public sealed class RefusedJson(ExtendedActorSystem system) : RefusingSerializer(system, 1, "its type is not bound to a broker serializer")
{
    /// <summary>Akka.NET gives it the settings of what it replaces.</summary>
    public RefusedJson(ExtendedActorSystem system, Config settings)
        : this(system) => _ = settings;
}

/// <summary>In place of the serialiser of any Google.Protobuf message by its type's name.</summary>
public sealed class RefusedProtobuf(ExtendedActorSystem system)
    : RefusingSerializer(system, 2, "nodes do not exchange Protobuf messages by type name");

/// <summary>In place of the serialiser of plain arrays of bytes, which no actor of a node expects.</summary>
public sealed class RefusedBytes(ExtendedActorSystem system) : RefusingSerializer(system, 4, "nodes do not exchange raw byte arrays");

/// <summary>In place of the serialiser by which another node starts actors here.</summary>
public sealed class RefusedDeployment(ExtendedActorSystem system) : RefusingSerializer(system, 3, "nodes do not deploy remote actors");

/// <summary>In place of the serialiser of reliable delivery, which carries payloads of any type.</summary>
public sealed class RefusedDelivery(ExtendedActorSystem system) : RefusingSerializer(system, 36, "nodes do not use reliable delivery");

/// <summary>A manifest as it may stand in a log: it comes from a stranger.</summary>
internal static class PrintedManifest
{
    private const int MaxChars = 120;

    /// <summary>Its first characters, without those that would break the line.</summary>
    public static string Of(string? manifest) =>
        new([.. (manifest ?? "").Take(MaxChars).Select(letter => char.IsControl(letter) ? '?' : letter)]);
}
