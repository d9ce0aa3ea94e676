namespace ActorBroker.Metadata.Balancing;

/// <summary>A broker's share of a load, and the penalty for deviating from it.</summary>
/// <remarks>
/// The penalty is zero within one band of the target, and its slope rises by one with each further band. Shifting load between
/// brokers in the same band therefore gains nothing, even where racks or one huge partition put the target out of reach.
/// The arithmetic is exact, because rounding could make the search cycle.
/// </remarks>
internal readonly record struct FairShare(long Target, long Band)
{
    public static FairShare Of(double target, double tolerance, long minBand) =>
        new((long)target, Math.Max(Math.Max(1, minBand), (long)(target * tolerance)));

    /// <summary>Returns the signed distance from the target, in bands. Its integer part is the slope of the penalty.</summary>
    public double Deviation(long load) => (double)(load - Target) / Band;

    /// <summary>Returns how much the penalty falls when the load changes.</summary>
    public Int128 Gain(long load, long change) => Penalty(load) - Penalty(load + change);

    private Int128 Penalty(long load)
    {
        var distance = Math.Abs(load - Target);
        if (distance <= Band)
        {
            return 0;
        }

        var bands = distance / Band;
        return ((Int128)bands * ((2 * distance) - (Band * (bands + 1)))) >> 1;
    }
}
