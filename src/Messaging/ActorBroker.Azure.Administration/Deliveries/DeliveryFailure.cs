using System.Globalization;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>Why an attempt has failed, and what follows from that.</summary>
/// <param name="Outcome">The value of <c>lastDeliveryOutcome</c>, such as <c>NotFound</c>.</param>
/// <param name="Detail">A clause without secrets, for the operator.</param>
internal sealed record DeliveryFailure(string Outcome, string Detail)
{
    /// <summary>Azure's delays after each attempt. The last one repeats.</summary>
    private static readonly int[] RetrySeconds = [10, 30, 60, 300, 600, 1800, 3600, 3 * 3600, 6 * 3600, 12 * 3600];

    /// <summary>Gets whether the event must not be sent again.</summary>
    public bool IsFinal { get; init; }

    /// <summary>Gets whether the destination is unavailable, whatever the event.</summary>
    public bool IsOutage { get; init; }

    public TimeSpan MinDelay { get; init; }

    /// <summary>Returns the settlement of the event. The entity makes it a dead letter if it has no attempts or time left.</summary>
    /// <param name="earlierAttempts">The number of attempts before this one.</param>
    public LockSettlement ToSettlement(Guid token, int earlierAttempts, long nowMs)
    {
        var properties = FieldTable.Of(
            ("deliveryAttempts", (earlierAttempts + 1).ToString(CultureInfo.InvariantCulture)), ("lastDeliveryOutcome", Outcome),
            ("lastDeliveryAttemptTime", DateTimeOffset.FromUnixTimeMilliseconds(nowMs).ToString("O", CultureInfo.InvariantCulture)));
        if (IsFinal)
        {
            return new(token, BusOutcome.DeadLetter, properties.With(BusRecords.Reason("UndeliverableDueToClientError", Detail)));
        }

        var scheduledSeconds = RetrySeconds[Math.Min(earlierAttempts, RetrySeconds.Length - 1)];
        var seconds = Math.Clamp(MinDelay.TotalSeconds, scheduledSeconds, RetrySeconds[^1]);
        return new(token, BusOutcome.Abandon, properties) { RetryAtMs = nowMs + (long)(1000 * seconds) };
    }
}

/// <summary>Where the events of a subscription go. Implementations are thread-safe.</summary>
internal interface IEventDestination : IAsyncDisposable
{
    /// <summary>Makes one attempt, and returns null if it has succeeded.</summary>
    Task<DeliveryFailure?> SendAsync(OutgoingEvent outgoing, CancellationToken cancellation);
}
