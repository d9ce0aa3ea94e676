namespace ActorBroker.FaultHarness;

/// <summary>Repeats a client's attempt, whichever error a fault causes in its library.</summary>
internal static class Retry
{
    /// <exception cref="TimeoutException">No attempt has returned true within <see cref="Nodes.Limit"/>.</exception>
    public static async Task UntilAsync(string what, Func<Task<bool>> attempt)
    {
        var lastError = "none";
        for (var deadline = DateTime.UtcNow + Nodes.Limit; DateTime.UtcNow < deadline; await Task.Delay(200))
        {
            try
            {
                if (await attempt())
                {
                    return;
                }
            }
            catch (Exception error) when (error is not AnomalyException)
            {
                lastError = error.Message.Split('\n')[0];
            }
        }

        throw new TimeoutException($"not within {Nodes.Limit.TotalSeconds} s: {what} (last error: {lastError})");
    }

    public static Task UntilAsync(string what, Func<bool> condition) => UntilAsync(what, () => Task.FromResult(condition()));

    /// <summary>Repeats the attempt until it does not throw.</summary>
    public static Task UntilDoneAsync(string what, Func<Task> attempt) => UntilAsync(what, async () =>
    {
        await attempt();
        return true;
    });
}
