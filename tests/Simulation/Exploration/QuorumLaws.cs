namespace Simulation.Exploration;

/// <summary>The laws of the metadata quorum, which hold in every state of the voters.</summary>
internal static class QuorumLaws
{
    public static void Check(Process[] processes)
    {
        var voters = Array.ConvertAll(processes, static process => (Voter)process);
        var longest = voters.MaxBy(static voter => voter.Committed.Count)!.Committed;
        if (voters.FirstOrDefault(voter => !voter.Committed.SequenceEqual(longest.Take(voter.Committed.Count))) is { } other)
        {
            throw new LawBrokenException($"both [{string.Join(", ", other.Committed)}] and [{string.Join(", ", longest)}] are committed");
        }

        foreach (var (place, batch) in longest.Index())
        {
            if (2 * voters.Count(voter => voter.HasSynced(place, batch) || voter.HasLostBatches) <= voters.Length)
            {
                throw new LawBrokenException($"the committed batch {batch} is not on the disks of a majority");
            }
        }

        var epochs = voters.SelectMany(static voter => voter.Served).ToList();
        if (epochs.Distinct().Count() < epochs.Count)
        {
            throw new LawBrokenException($"two controllers have served in one of the epochs {string.Join(", ", epochs)}");
        }
    }

    public static void CheckProgress(Process[] processes)
    {
        var voters = processes.Cast<Voter>().ToList();
        if (voters.Any(static voter => voter.IsWaiting) || voters.All(static voter => voter.Served.Count == 0))
        {
            throw new LawBrokenException("the quorum does not commit although there was no fault");
        }
    }
}
