using ActorBroker.Model;

namespace ActorBroker.Platform;

/// <summary>
/// The lock of a class whose callbacks may open a <see cref="WorkChain"/> or an <see cref="IoBatch"/>. Those run other actors on the same
/// thread, which could re-enter the lock or block under it, so they assert that the thread holds none.
/// </summary>
internal sealed class CountedLock
{
    [ThreadStatic]
    private static int held;

    private readonly Lock gate = new();

    /// <exception cref="InvariantViolationException">The calling thread holds such a lock.</exception>
    public static void AssertNoneHeld() => Invariant.Check(held == 0, "a thread that runs other work holds no lock");

    /// <summary>Takes the lock until the scope is disposed.</summary>
    public Scope Enter() => new(gate);

    internal ref struct Scope
    {
        private Lock.Scope entered;

        public Scope(Lock gate)
        {
            entered = gate.EnterScope();
            held++;
        }

        public void Dispose()
        {
            held--;
            entered.Dispose();
        }
    }
}
