namespace Simulation;

/// <summary>The kinds of requests whose pauses are measured.</summary>
public enum ApiFamily
{
    Produce,
    Fetch,
    DeleteRecords,
    GroupHeartbeat,
    OffsetCommit,
    Transaction,
    ShareAcknowledge,
    Admin,
}

/// <summary>Records when each partition, group and transactional id last served a request of each family.</summary>
public sealed class Progress(World world)
{
    private readonly Dictionary<(ApiFamily Family, object Key), long> lastSuccess = [];

    /// <summary>Gets the longest pause that <see cref="Check"/> has seen in each family, in milliseconds.</summary>
    public Dictionary<ApiFamily, long> LongestPauses { get; } = [];

    /// <summary>Gets whether every request stream of this run has succeeded at least once.</summary>
    public bool HasStarted => Streams().All(lastSuccess.ContainsKey);

    public void Note(ApiFamily family, object key) => lastSuccess[(family, key)] = world.Now;

    /// <summary>Fails if a stream has not succeeded within the bound.</summary>
    /// <param name="since">The time from which pauses count.</param>
    /// <param name="isRequired">Selects the streams that must be available.</param>
    public void Check(DrillFault fault, long since, long boundMs, Func<ApiFamily, object, bool> isRequired)
    {
        foreach (var (family, key) in Streams().Where(stream => isRequired(stream.Family, stream.Key)))
        {
            var pause = world.Now - Math.Max(since, lastSuccess[(family, key)]);
            LongestPauses[family] = Math.Max(pause, LongestPauses.GetValueOrDefault(family));
            if (pause > boundMs + ClientDelayMs(family))
            {
                throw new LawBrokenException($"{fault}: {family} of {key} has not succeeded for {pause} ms; {world.Checks.Describe()}");
            }
        }
    }

    /// <summary>Returns the allowance for the simulated clients' own pace, timeouts and rebalances.</summary>
    private static int ClientDelayMs(ApiFamily family) =>
        family is ApiFamily.Produce or ApiFamily.Fetch or ApiFamily.DeleteRecords or ApiFamily.Admin ? 0 : 6_000;

    private IEnumerable<(ApiFamily Family, object Key)> Streams()
    {
        yield return (ApiFamily.Admin, Client.TopicName);
        for (var partition = 0; partition < world.Shape.Partitions; partition++)
        {
            yield return (ApiFamily.Produce, partition);
            yield return (ApiFamily.Fetch, partition);
            yield return (ApiFamily.DeleteRecords, partition);
        }

        foreach (var group in world.Consumers.Groups)
        {
            yield return (ApiFamily.GroupHeartbeat, group);
            yield return (group == SimConsumers.Sharing ? ApiFamily.ShareAcknowledge : ApiFamily.OffsetCommit, group);
        }

        foreach (var id in world.Producers.Ids)
        {
            yield return (ApiFamily.Transaction, id);
        }
    }
}
