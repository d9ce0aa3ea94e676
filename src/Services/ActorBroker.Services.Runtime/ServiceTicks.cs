using System.Runtime.CompilerServices;

namespace ActorBroker.Services.Runtime;

/// <summary>Times the periodic checks of all services on a node, which would otherwise each wake it.</summary>
internal static class ServiceTicks
{
    public const int IntervalMs = 100;

    private static readonly ConditionalWeakTable<IServiceNode, SharedDelay> Delays = [];

    /// <summary>Completes within <see cref="IntervalMs"/>. The callers continue on one thread, so only the last may block.</summary>
    public static Task NextTickAsync(this IServiceNode node, CancellationToken cancellation, bool isLast = false) =>
        Delays.GetValue(node, static node => new(node.Time, TimeSpan.FromMilliseconds(IntervalMs))).NextAsync(cancellation, isLast);
}
