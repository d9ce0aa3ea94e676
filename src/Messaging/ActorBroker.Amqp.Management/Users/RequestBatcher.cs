namespace ActorBroker.Amqp.Management.Users;

/// <summary>Sends one request at a time, with the items of all calls that arrived meanwhile. This class is thread-safe.</summary>
/// <remarks>A connection serves its requests one by one, so separate requests would each wait for a sync of the metadata journal.</remarks>
internal sealed class RequestBatcher<T>(Func<List<T>, Task> send)
{
    /// <summary>Keeps a request below the controller's limit. The items of one call are never split.</summary>
    private const int MaxItems = 1000;

    private readonly Lock gate = new();
    private List<T>? open;
    private Task last = Task.CompletedTask;

    /// <summary>Completes when the request with these items does. If it fails, all its calls fail.</summary>
    public Task SendAsync(IReadOnlyList<T> items)
    {
        lock (gate)
        {
            if (open is null || open.Count + items.Count > MaxItems)
            {
                open = [];
                last = SendAfterAsync(last, open);
            }

            open.AddRange(items);
            return last;
        }
    }

    private async Task SendAfterAsync(Task previous, List<T> batch)
    {
        await previous.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        lock (gate)
        {
            open = open == batch ? null : open;
        }

        await send(batch);
    }
}
