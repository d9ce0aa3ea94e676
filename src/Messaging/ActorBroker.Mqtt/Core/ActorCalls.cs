using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt.Core;

/// <summary>Requests between two actors.</summary>
internal static class ActorCalls
{
    /// <summary>Runs work in another actor. The result or exception reaches the caller after that actor's earlier messages.</summary>
    public static Task<T> AskAsync<T>(this SerialMailbox target, SerialMailbox caller, Func<Task<T>> work)
    {
        var response = new TaskCompletionSource<T>();
        target.Post(() => _ = RespondAsync());
        return response.Task;

        async Task RespondAsync()
        {
            try
            {
                var result = await work();
                caller.Post(() => response.SetResult(result));
            }
            catch (Exception error)
            {
                caller.Post(() => response.SetException(error));
            }
        }
    }
}
