namespace ActorBroker.Replicas.Pacing;

/// <summary>
/// Sizes a leader's reads for one lagging follower. Each append earns credit that is exempt from the node's rate, so the
/// follower outruns the producers at any rate. Used only by the replica's thread.
/// </summary>
internal sealed class FollowerPace(CatchUpPacer pacer, PacedCopy copy)
{
    private const double CreditPerAppendedByte = 1.25;
    private const int MinCreditBytes = 64 << 10;

    /// <summary>Bounds the burst after the follower was unreachable.</summary>
    private const int MaxCreditBytes = 64 << 20;

    private double credit;
    private bool isGranted;
    private bool isOnCredit;

    public void OnAppended(int bytes) => credit = Math.Min(MaxCreditBytes, credit + (bytes * CreditPerAppendedByte));

    /// <summary>Returns the bytes that the leader may read now, or 0 if it must wait.</summary>
    public int Acquire(bool isUrgent)
    {
        if (isUrgent)
        {
            isGranted = isOnCredit = false;
            return int.MaxValue;
        }

        var granted = pacer.Acquire(copy);
        isGranted = granted > 0;
        isOnCredit = !isGranted && credit >= MinCreditBytes;
        return isOnCredit ? (int)credit : granted;
    }

    /// <summary>Records the read that <see cref="Acquire"/> allowed.</summary>
    public void OnSent(int bytes)
    {
        credit -= isOnCredit ? bytes : 0;
        pacer.OnSent(copy, bytes, isGranted);
    }
}
