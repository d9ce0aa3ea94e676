using ActorBroker.Coordination;

namespace ActorBroker.Coordinators;

/// <summary>A request to what is coordinated together with who waits for the reply. It is completed exactly once.</summary>
/// <param name="complete">Called on an actor's thread: must be short and must not throw.</param>
public sealed class CoordinatorCall<TReply>(string id, CoordinatorEvent.Request request, Action<TReply> complete)
{
    public string Id { get; } = id;

    public CoordinatorEvent.Request Request { get; } = request;

    public void Complete(TReply reply) => complete(reply);
}

public static class CoordinatorCall
{
    private static long lastToken;

    /// <summary>A token that no other call of this process has.</summary>
    public static RequestToken NextToken() => new(Interlocked.Increment(ref lastToken));
}
