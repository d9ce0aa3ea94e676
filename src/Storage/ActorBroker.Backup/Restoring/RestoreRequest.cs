namespace ActorBroker.Backup.Restoring;

/// <summary>What a restore writes, and how.</summary>
/// <param name="Topics">The names of the topics in the backup.</param>
internal sealed record RestoreRequest(IReadOnlyCollection<string> Topics)
{
    /// <summary>Gets whether the user named the topics. Users, ACLs, links, quotas and broker settings are skipped then.</summary>
    public bool IsExplicit { get; init; }

    /// <summary>Gets the new name of the only topic; null to keep the names.</summary>
    public string? NewName { get; init; }

    /// <summary>Gets the generation of the only topic; null for the newest.</summary>
    public int? Generation { get; init; }

    public int? ReplicationFactor { get; init; }

    /// <summary>Gets the settings that override those of every topic.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Configs { get; init; } = [];

    /// <summary>Gets whether to restore the saved records below the source's log start offsets.</summary>
    public bool IncludesDeleted { get; init; }

    /// <summary>Gets whether offsets must be preserved (true) or renumbered (false); null to preserve them if the cluster can.</summary>
    public bool? PreservesOffsets { get; init; }

    public RestoreParts Skipped { get; init; }

    public bool IsDryRun { get; init; }

    public bool Includes(RestoreParts part) => !Skipped.HasFlag(part) && (!IsExplicit || part is RestoreParts.Groups);
}

/// <summary>The parts of a backup besides its topics.</summary>
[Flags]
internal enum RestoreParts
{
    None = 0,
    Groups = 1,
    Users = 2,
    Acls = 4,
    Links = 8,

    /// <summary>Quotas, and the dynamic settings of brokers and client metrics.</summary>
    Settings = 16,
}
