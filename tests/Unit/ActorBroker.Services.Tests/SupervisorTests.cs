using ActorBroker.Model;
using ActorBroker.Services.Runtime;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Services.Tests;

public sealed class SupervisorTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider time = new();
    private readonly List<double?> delays = [];

    [Fact]
    public async Task The_delay_doubles_up_to_the_limit_and_starts_afresh_after_a_stable_run()
    {
        var uptimes = new Queue<int>([0, 0, 0, 0, 351, 0]);

        await RunAsync(new(new(100, 350), time), _ =>
        {
            if (!uptimes.TryDequeue(out var uptimeMs))
            {
                return Task.CompletedTask;
            }

            time.Advance(TimeSpan.FromMilliseconds(uptimeMs));
            throw new IOException("The connection was reset.");
        });

        Assert.Equal([100, 200, 350, 350, 100, 200], delays);
    }

    [Fact]
    public async Task A_permanent_error_ends_the_work()
    {
        var errors = new Queue<Exception>([new IOException(), new FormatException(), new IOException()]);

        await RunAsync(new(new(100, 350), time) { IsPermanent = error => error is FormatException }, _ => throw errors.Dequeue());

        Assert.Equal([100, null], delays);
    }

    [Fact]
    public async Task A_stop_ends_the_delay()
    {
        using var stop = new CancellationTokenSource();
        var running = new Supervisor(new Backoff(100, 350), time).RunAsync(_ => throw new IOException(), Record, stop.Token);

        await stop.CancelAsync();
        await running.WaitAsync(Deadline);

        Assert.Equal([100], delays);
    }

    private void Record(WorkFailure failure) => delays.Add(failure.RestartDelay?.TotalMilliseconds);

    // Without a synchronization context, the supervisor continues inside Advance.
    private Task RunAsync(Supervisor supervisor, Func<CancellationToken, Task> work) => Task.Run(async () =>
    {
        var running = supervisor.RunAsync(work, Record, CancellationToken.None);
        for (var step = 0; step < 10_000 && !running.IsCompleted; step++)
        {
            time.Advance(TimeSpan.FromMilliseconds(1));
        }

        await running.WaitAsync(Deadline);
    });
}
