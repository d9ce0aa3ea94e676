using System.Runtime.CompilerServices;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using Akka.Configuration;

namespace ActorBroker.Node;

/// <summary>
/// Initializes, on a spare core, the types that every node needs later in its start. A start is otherwise one thread that mostly loads
/// and compiles code.
/// </summary>
internal static class StartPreload
{
    public static void Begin()
    {
        if (Environment.ProcessorCount > 1)
        {
            new Thread(Run) { IsBackground = true, Name = "preload" }.UnsafeStart();
        }
    }

    private static void Run()
    {
        // Akka.NET compiles a regular expression when it reads its first duration.
        _ = ConfigurationFactory.Default().GetTimeSpan("akka.actor.creation-timeout");
        _ = ClusterImage.Empty;
        RuntimeHelpers.RunClassConstructor(typeof(MetadataRecordCodec).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(Protocol.ApiCatalog).TypeHandle);
    }
}
