namespace ActorBroker.Client.Serdes;

/// <summary>The check that a new version of a subject must pass.</summary>
public enum CompatibilityLevel
{
    /// <summary>Any change is allowed.</summary>
    None,

    /// <summary>The new schema can read data of the latest version.</summary>
    Backward,

    /// <summary>The new schema can read data of all versions.</summary>
    BackwardTransitive,

    /// <summary>The latest version can read data of the new schema.</summary>
    Forward,

    /// <summary>All versions can read data of the new schema.</summary>
    ForwardTransitive,

    /// <summary>Both <see cref="Backward"/> and <see cref="Forward"/>.</summary>
    Full,

    /// <summary>Both <see cref="BackwardTransitive"/> and <see cref="ForwardTransitive"/>.</summary>
    FullTransitive,
}

/// <summary>The result of a compatibility check.</summary>
/// <param name="IsCompatible">Whether the registry would accept the schema.</param>
/// <param name="Messages">The registry's description of each violation.</param>
public sealed record CompatibilityResult(bool IsCompatible, IReadOnlyList<string> Messages);
