using System.Diagnostics;
using ActorBroker.Network;

namespace ActorBroker.Server.Network;

/// <summary>
/// A client that asks again as soon as it has its answer is awaited by the thread that answered: to let the system wake others for it takes longer than the client does. Such a thread sleeps meanwhile,
/// and only where nothing else is to be done. Used by one thread at a time.
/// </summary>
internal sealed class PromptWait
{
    /// <summary>So many requests in a row make a client a prompt one.</summary>
    private const int PromptRequests = 16;

    /// <summary>A prompt client asks again within this time.</summary>
    private static readonly TimeSpan Prompt = TimeSpan.FromMicroseconds(200);

    /// <summary>The least that systems can wait.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(1);

    /// <summary>The others are there for everybody else.</summary>
    private static readonly int MostThreads = Math.Max(1, Environment.ProcessorCount / 2);

    private static int threads;

    private int prompt;
    private long began;

    /// <summary>Whether something can be received now, after a short wait if there was reason for one. If not, the client is to be awaited otherwise, between <see cref="Begin"/> and <see cref="End"/>.</summary>
    public bool TryAwait(IByteTransport transport)
    {
        if (prompt < PromptRequests || ThreadPool.PendingWorkItemCount > 0)
        {
            return false;
        }

        try
        {
            if (Interlocked.Increment(ref threads) > MostThreads)
            {
                return false;
            }

            var hasCome = transport.AwaitData(Patience);
            prompt = hasCome ? prompt : 0;
            return hasCome;
        }
        finally
        {
            Interlocked.Decrement(ref threads);
        }
    }

    public void Begin() => began = Stopwatch.GetTimestamp();

    public void End() => prompt = Stopwatch.GetElapsedTime(began) < Prompt ? Math.Min(prompt + 1, PromptRequests) : 0;
}
