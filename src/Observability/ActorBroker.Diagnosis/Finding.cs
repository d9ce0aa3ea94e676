using System.Text.Json.Serialization;

namespace ActorBroker.Diagnosis;

/// <summary>How bad a finding is.</summary>
public enum FindingLevel
{
    /// <summary>Something does not work.</summary>
    Problem,

    /// <summary>Something works, and will not after the next mishap, or after a while.</summary>
    Warning,
}

/// <summary>Something that is off.</summary>
/// <param name="What">A whole sentence, without the full stop.</param>
/// <param name="Advice">What to do, as a whole sentence, without the full stop.</param>
public sealed record Finding(FindingLevel Level, string What, string Advice)
{
    /// <summary>The topic that it is about; null for something else, or several.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Topic { get; init; }

    /// <summary>Gets the broker whose disk or clock is the cause; null for other findings.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Broker { get; init; }

    /// <summary>Gets the connector, query, link, group or transaction that the finding is about; null for other findings.</summary>
    internal FindingSubject? Subject { get; init; }

    /// <summary>Gets the finding's place among those of its level.</summary>
    internal FindingRank Rank { get; init; }

    /// <summary>Gets why nodes are out of service, if the finding reports that.</summary>
    internal Outage? Outage { get; init; }

    /// <summary>Gets the nodes whose outage would explain the finding.</summary>
    internal IReadOnlyList<int> Because { get; init; } = [];

    /// <summary>Gets the object whose own finding is redundant, because this one names it as the cause.</summary>
    internal FindingSubject? Names { get; init; }

    /// <summary>Gets the part of the advice that still applies when the finding is merged into that of its cause.</summary>
    internal string? LastResort { get; init; }

    public static Finding Problem(string what, string advice) => new(FindingLevel.Problem, what, advice);

    public static Finding Warning(string what, string advice) => new(FindingLevel.Warning, what, advice);

    public override string ToString() => $"{What}. {Advice}.";
}
