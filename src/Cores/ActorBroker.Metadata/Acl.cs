namespace ActorBroker.Metadata;

/// <summary>What an ACL is about: one resource, those whose names begin so, or all of a type.</summary>
public readonly record struct AclPattern(ResourceType Type, AclPatternType PatternType, string Name)
{
    /// <summary>The literal name that stands for all resources of a type.</summary>
    public const string AnyName = "*";
}

/// <summary>A rule on who may do what.</summary>
/// <param name="Principal"><c>Type:name</c>, or <see cref="Everybody"/>.</param>
/// <param name="Host">An address, a range of them (<c>10.0.0.0/8</c>), or <c>*</c>.</param>
public sealed record Acl(ResourceType ResourceType, string ResourceName, AclPatternType PatternType, string Principal, string Host, AclOperation Operation, AclPermission Permission)
{
    public const string Everybody = "User:*";

    public const string AnyHost = "*";

    public AclPattern Pattern => new(ResourceType, PatternType, ResourceName);

    /// <summary>
    /// Gets the range that a host with leading zeros matches. Null for other hosts, and for ACLs that were stored before
    /// <see cref="MetadataLevel.AclHostRanges"/>: such a host matches no client.
    /// </summary>
    internal string? DecimalRange { get; init; }

    /// <summary>Gets the host that clients are matched against.</summary>
    internal string EffectiveHost => DecimalRange ?? Host;
}

/// <summary>Picks ACLs as Kafka's filters do. Null stands for any text.</summary>
public sealed record AclFilter(ResourceType ResourceType, string? ResourceName, AclPatternType PatternType, string? Principal, string? Host, AclOperation Operation, AclPermission Permission)
{
    /// <summary>Whether it names one pattern and one principal, so that nothing has to be searched.</summary>
    internal bool IsExact => ResourceType != ResourceType.Any && ResourceName is not null && Principal is not null && PatternType is AclPatternType.Literal or AclPatternType.Prefixed;

    public bool Matches(Acl acl) =>
        (ResourceType == ResourceType.Any || ResourceType == acl.ResourceType)
        && MatchesName(acl)
        && (Principal is null || Principal == acl.Principal)
        && (Host is null || Host == acl.Host)
        && (Operation == AclOperation.Any || Operation == acl.Operation)
        && (Permission == AclPermission.Any || Permission == acl.Permission);

    private bool MatchesName(Acl acl) => PatternType switch
    {
        AclPatternType.Any => ResourceName is null || ResourceName == acl.ResourceName,
        AclPatternType.Match => ResourceName is null || ResourceName == acl.ResourceName
            || (acl.PatternType == AclPatternType.Prefixed ? ResourceName.StartsWith(acl.ResourceName, StringComparison.Ordinal) : acl.ResourceName == AclPattern.AnyName),
        _ => PatternType == acl.PatternType && (ResourceName is null || ResourceName == acl.ResourceName),
    };
}
