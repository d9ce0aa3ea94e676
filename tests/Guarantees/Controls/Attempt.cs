using System.Diagnostics;
using System.Runtime.CompilerServices;
using ActorBroker.Guarantees.Ports;

namespace ActorBroker.Guarantees.Controls;

/// <summary>Runs a client's operations, and checks that they succeed, fail or wait.</summary>
internal static class Attempt
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    /// <summary>The time after which an operation counts as held back.</summary>
    private static readonly TimeSpan Stall = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(Func<CancellationToken, Task> operation)
    {
        using var timeout = new CancellationTokenSource(Deadline);
        await operation(timeout.Token).WaitAsync(timeout.Token);
    }

    public static Task UseAsync(this PortClient client, int bytes = 8) => RunAsync(token => client.UseAsync(new('x', bytes), token));

    public static Task ReadAsync(this PortClient client) => RunAsync(client.ReadAsync);

    public static Task CreateAsync(this PortClient client) => RunAsync(token => client.CreateAsync($"new{Guid.NewGuid():N}", token));

    /// <summary>Expects an error, with a text if one is given. A client that waits in vain has not been told.</summary>
    public static async Task FailsAsync(Task operation, string text = "", [CallerArgumentExpression(nameof(operation))] string what = "")
    {
        var elapsed = Stopwatch.StartNew();
        var error = await ErrorOfAsync(operation) ?? throw new InvalidOperationException($"Not rejected: {what}");
        if (elapsed.Elapsed > Deadline - Stall || !$"{error}".Contains(text, StringComparison.Ordinal))
        {
            throw new InvalidOperationException($"No prompt error with '{text}': {what}", error);
        }
    }

    public static Task UntilFailsAsync(Func<Task> operation, [CallerArgumentExpression(nameof(operation))] string what = "") =>
        RepeatAsync(operation, error => error is not null, $"Still accepted: {what}");

    public static Task UntilWorksAsync(Func<Task> operation, [CallerArgumentExpression(nameof(operation))] string what = "") =>
        RepeatAsync(operation, error => error is null, $"Still rejected: {what}");

    /// <summary>Repeats an operation until it fails or stalls.</summary>
    public static Task UntilHeldBackAsync(Func<Task> operation, [CallerArgumentExpression(nameof(operation))] string what = "") =>
        RepeatAsync(() => operation().WaitAsync(Stall), error => error is not null, $"Not held back: {what}");

    private static async Task RepeatAsync(Func<Task> operation, Predicate<Exception?> isDone, string failure)
    {
        for (var elapsed = Stopwatch.StartNew(); await ErrorOfAsync(operation()) is var error && !isDone(error);)
        {
            await Task.Delay(elapsed.Elapsed < Deadline ? 200 : throw new TimeoutException(failure, error));
        }
    }

    private static async Task<Exception?> ErrorOfAsync(Task operation)
    {
        try
        {
            await operation;
            return null;
        }
        catch (Exception error)
        {
            return error;
        }
    }
}
