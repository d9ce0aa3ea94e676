namespace ActorBroker.Diagnosis;

/// <summary>The result of a <see cref="ClusterCheckup"/>.</summary>
internal sealed class CheckupReport
{
    public IReadOnlyList<Finding> Findings { get; set; } = [];

    public IReadOnlyList<SkippedCheck> Skipped { get; set; } = [];

    public IReadOnlyList<DirectoryForecast> Disks { get; set; } = [];

    /// <inheritdoc cref="ClusterHealth.Silent"/>
    public IReadOnlyList<int> Silent { get; init; } = [];

    /// <summary>Gets or sets the nodes for which a check may have waited without success.</summary>
    public IReadOnlyList<int> Absent { get; set; } = [];

    /// <summary>Gets or sets <c>min.insync.replicas</c> by topic.</summary>
    public IReadOnlyDictionary<string, int> MinInSync { get; set; } = new Dictionary<string, int>();

    /// <summary>Returns one finding for each reason for which checks did not run.</summary>
    public IEnumerable<Finding> Describe(IEnumerable<SkippedCheck> skipped) =>
        from check in skipped
        group check by (check.Reason, check.IsDenied) into same
        select new Finding(
            same.Min(static check => check.Level),
            $"failed to check {string.Join(", ", same.Select(static check => check.Subject))}: {same.Key.Reason}",
            same.Key.IsDenied ? "Use a principal with the missing permission" : "Fix any other findings, and check the brokers' logs")
        {
            Rank = FindingRank.Unchecked,
            Because = same.Key.IsDenied ? [] : Absent,
        };
}

/// <param name="Level">The level at which the failure is reported.</param>
internal sealed record SkippedCheck(string Subject, string Reason, FindingLevel Level)
{
    /// <summary>Gets whether the principal is not authorized to run the check.</summary>
    public bool IsDenied { get; init; }
}
