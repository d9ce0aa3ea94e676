using Akka.Actor;

namespace ActorBroker.FaultHarness;

/// <summary>Asks somebody all the time, without waiting for the last answer, and tells each answer with the time of its question.</summary>
internal static class Probe
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>Starts to ask, until the actor system ends.</summary>
    public static void Start(
        ActorSystem system, IActorRef target, string kind, TimeSpan interval, Func<int, string> question, Action? onResponse = null) =>
        Task.Run(async () =>
        {
            using var timer = new PeriodicTimer(interval);
            for (var turn = 0; await timer.WaitForNextTickAsync().ConfigureAwait(false) && !system.WhenTerminated.IsCompleted; turn++)
            {
                _ = Ask(target, kind, question(turn), onResponse);
            }
        });

    private static async Task Ask(IActorRef target, string kind, string question, Action? onResponse)
    {
        var askedUs = SharedClock.NowUs;
        try
        {
            var answer = await target.Ask<string>(question, Patience).ConfigureAwait(false);
            onResponse?.Invoke();
            Events.Emit(kind, askedUs.ToString(), answer);
        }
        catch (Exception error) when (error is AskTimeoutException or TaskCanceledException)
        {
            // The harness notices that responses are missing.
        }
    }
}
