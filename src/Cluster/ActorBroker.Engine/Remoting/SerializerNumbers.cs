using System.Collections.Concurrent;
using Akka.Serialization;

namespace ActorBroker.Engine.Remoting;

/// <summary>
/// The numbers of serialisers on the wire, which settings of the program say. Akka.NET finds one by looking for the types of all of them, and does so for each serialiser of each actor system; here that is done
/// once in a process.
/// </summary>
public static class SerializerNumbers
{
    private static readonly ConcurrentDictionary<Type, int> Known = new();

    /// <summary>That of one of Akka.NET's own.</summary>
    public static int Of(Serializer genuine) => Known.GetOrAdd(genuine.GetType(), static (_, genuine) => genuine.Identifier, genuine);

    /// <summary>That of a serialiser that asks for its own.</summary>
    /// <param name="find">What Akka.NET finds.</param>
    public static int Of<T>(Func<int> find)
        where T : Serializer => Known.GetOrAdd(typeof(T), static (_, find) => find(), find);
}
