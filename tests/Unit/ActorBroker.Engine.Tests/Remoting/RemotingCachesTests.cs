using System.Runtime.CompilerServices;
using ActorBroker.Engine.Remoting;

namespace ActorBroker.Engine.Tests.Remoting;

public sealed class RemotingCachesTests
{
    [Fact]
    public async Task A_system_that_has_spoken_with_another_leaves_the_memory()
    {
        var ended = await SpeakAndEnd();

        await Eventually.Holds(() =>
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            return !ended.IsAlive;
        });
    }

    /// <summary>On its own, so that nothing of the caller's refers to the system.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<WeakReference> SpeakAndEnd()
    {
        var (port, otherPort) = (FreePorts.One(), FreePorts.One());
        var (system, other) = (GuardedSystem.Start(port), GuardedSystem.Start(otherPort, node: 2));
        GuardedSystem.Answer(other);
        await GuardedSystem.Speaks(system, otherPort);
        await Task.WhenAll(system.Terminate(), other.Terminate());
        RemotingCaches.Release(system);
        return new WeakReference(system);
    }
}
