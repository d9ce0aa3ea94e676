using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ActorBroker.Engine.Remoting;

/// <summary>
/// One of Akka.NET's own serialisers, whose every message nodes may send each other. It differs only in what comes of bytes that no node has written: they are refused in words.
/// </summary>
/// <typeparam name="T">The serialiser; the settings name it, so that this room does not depend on all of Akka.NET's.</typeparam>
public sealed class GenuineSerializer<T> : SerializerWithStringManifest
    where T : SerializerWithStringManifest
{
    private readonly T genuine;

    /// <summary>For a serialiser that has no settings.</summary>
    public GenuineSerializer(ExtendedActorSystem system)
        : base(system) => genuine = (T)Activator.CreateInstance(typeof(T), system)!;

    /// <summary>For one that Akka.NET gives settings.</summary>
    public GenuineSerializer(ExtendedActorSystem system, Config settings)
        : base(system) => genuine = (T)Activator.CreateInstance(typeof(T), system, settings)!;

    public override int Identifier => SerializerNumbers.Of(genuine);

    public override string Manifest(object o) => genuine.Manifest(o);

    public override byte[] ToBinary(object obj) => genuine.ToBinary(obj);

    public override object FromBinary(byte[] bytes, string manifest) =>
        GenuineReader.Read($"a message with manifest '{PrintedManifest.Of(manifest)}' for {typeof(T).Name}", () => genuine.FromBinary(bytes, manifest));
}
