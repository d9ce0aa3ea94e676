using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Reassignments;

/// <summary>
/// Lifts the limits of moves when none is under way any more, also when the page that started them is long closed. It ends with the node; then <c>actorbroker reassign --verify</c> lifts them.
/// </summary>
internal static class ThrottleEnd
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);

    /// <summary>A cluster that cannot be asked for so long is left alone.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromHours(1);

    public static void Follow(ConsoleUser user, IReadOnlyCollection<int> brokers, IReadOnlyCollection<string> topics, TimeProvider time)
    {
        // With a client of its own: the user's ends with the session.
        var access = user.Client();
        _ = Task.Run(() => RunAsync(access, brokers, topics, time));
    }

    private static async Task RunAsync(
        ClientOptions access, IReadOnlyCollection<int> brokers, IReadOnlyCollection<string> topics, TimeProvider time)
    {
        await using var admin = new KafkaAdmin(access);
        var heard = time.NowMs();
        while (time.NowMs() - heard < Patience.TotalMilliseconds)
        {
            await Task.Delay(LookEvery, time).ConfigureAwait(false);
            try
            {
                if ((await admin.Partitions.ListReassignmentsAsync().ConfigureAwait(false)).Count == 0)
                {
                    await new MoveThrottle(admin).ClearAsync(brokers, topics, CancellationToken.None).ConfigureAwait(false);
                    return;
                }

                heard = time.NowMs();
            }
            catch (KafkaException)
            {
                // A node may be away for a while.
            }
        }
    }
}
