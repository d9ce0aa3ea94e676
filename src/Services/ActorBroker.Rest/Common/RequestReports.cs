using ActorBroker.Client;

namespace ActorBroker.Rest.Common;

/// <summary>Collects the delivery reports of one request's records. This class is thread-safe.</summary>
internal sealed class RequestReports(int count)
{
    private readonly DeliveryReport[] reports = new DeliveryReport[count];
    private readonly TaskCompletionSource<DeliveryReport[]> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int pending = count;

    public Task<DeliveryReport[]> Completion => done.Task;

    /// <summary>Returns whether two callbacks come from <see cref="CallbackOf"/> of the same instance.</summary>
    public static bool AreOfOneRequest(Action<DeliveryReport>? one, Action<DeliveryReport>? other) =>
        one?.Target is Slot first && other?.Target is Slot second && first.Owner == second.Owner;

    public Action<DeliveryReport> CallbackOf(int index) => new Slot(this, index).Complete;

    private sealed record Slot(RequestReports Owner, int Index)
    {
        public void Complete(DeliveryReport report)
        {
            Owner.reports[Index] = report;
            if (Interlocked.Decrement(ref Owner.pending) == 0)
            {
                Owner.done.SetResult(Owner.reports);
            }
        }
    }
}
