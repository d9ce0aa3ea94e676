using System.Reflection;
using Akka.Actor;
using Akka.Remote;

namespace ActorBroker.Engine.Remoting;

/// <summary>
/// What Akka.NET's remoting has looked up is kept for each thread, and refers to the actor system. Threads of the pool outlive the system, and would keep it in memory for good: three megabytes for
/// each cluster that was started and stopped in a process.
/// </summary>
public static class RemotingCaches
{
    private static readonly string[] Names = ["ActorRefResolveThreadLocalCache", "ActorPathThreadLocalCache", "AddressThreadLocalCache"];

    /// <summary>Forgets it. Akka.NET has no call for that, and its types are internal: where another version has other ones, nothing happens.</summary>
    /// <param name="ended">A system that has terminated.</param>
    public static void Release(ActorSystem ended)
    {
        foreach (var type in Names.Select(static name => typeof(RemoteActorRefProvider).Assembly.GetType($"Akka.Remote.Serialization.{name}")))
        {
            if (type is null || !ended.TryGetExtension(type, out var cache))
            {
                continue;
            }

            foreach (var field in type.GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Where(static field => typeof(IDisposable).IsAssignableFrom(field.FieldType)))
            {
                ((IDisposable?)field.GetValue(cache))?.Dispose();
            }
        }
    }
}
