namespace ActorBroker.Client;

/// <summary>A time that is measured again and again: its mean and the longest one since somebody last asked, in milliseconds. Any thread.</summary>
internal sealed class MeasuredTime
{
    private readonly Lock gate = new();
    private int count;
    private double sum;
    private double longest;

    public void Add(double ms)
    {
        lock (gate)
        {
            count++;
            sum += ms;
            longest = Math.Max(longest, ms);
        }
    }

    /// <summary>What was measured, which is forgotten then; null for nothing.</summary>
    public (double Mean, double Longest)? Take()
    {
        lock (gate)
        {
            if (count == 0)
            {
                return null;
            }

            var result = (sum / count, longest);
            (count, sum, longest) = (0, 0, 0);
            return result;
        }
    }
}
