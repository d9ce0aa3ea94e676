namespace ActorBroker.Client;

/// <summary>The permissions of a producer and of a consumer, as <c>kafka-acls --producer</c> and <c>--consumer</c> grant them.</summary>
internal static class AclRoles
{
    /// <summary>Returns a producer's operations on the topics and transactional ids among the resources.</summary>
    public static IEnumerable<(AclResource Resource, AclOperation Operation)> OfProducer(IReadOnlyList<AclResource> resources) =>
    [
        .. On(resources, AclResourceType.Topic, AclOperation.Write, AclOperation.Describe, AclOperation.Create),
        .. On(resources, AclResourceType.TransactionalId, AclOperation.Write, AclOperation.Describe),
    ];

    /// <summary>Returns a consumer's operations on the topics and groups among the resources.</summary>
    public static IEnumerable<(AclResource Resource, AclOperation Operation)> OfConsumer(IReadOnlyList<AclResource> resources) =>
    [
        .. On(resources, AclResourceType.Topic, AclOperation.Read, AclOperation.Describe),
        .. On(resources, AclResourceType.Group, AclOperation.Read),
    ];

    /// <summary>Returns the ACLs of an application. A name that ends with <c>*</c> is a prefix, and <c>*</c> is every name.</summary>
    /// <exception cref="ArgumentException">A group or a transactional id has no topic to go with.</exception>
    public static AclBinding[] Grant(
        string principal, IReadOnlyList<string> produces, IReadOnlyList<string> consumes, IReadOnlyList<string> groups,
        IReadOnlyList<string> transactionalIds)
    {
        var error = groups.Count > 0 && consumes.Count == 0 ? "A group needs a topic to consume from."
            : transactionalIds.Count > 0 && produces.Count == 0 ? "A transactional id needs a topic to produce to."
            : consumes.Count > 0 && groups.Count == 0 ? "A consumer needs a group; use * for any group."
            : null;
        if (error is not null)
        {
            throw new ArgumentException(error);
        }

        return
        [
            .. OfProducer([.. Named(AclResourceType.Topic, produces), .. Named(AclResourceType.TransactionalId, transactionalIds)])
                .Concat(OfConsumer([.. Named(AclResourceType.Topic, consumes), .. Named(AclResourceType.Group, groups)]))
                .Distinct().Select(right => new AclBinding(right.Resource, principal, right.Operation)),
        ];
    }

    private static IEnumerable<AclResource> Named(AclResourceType type, IReadOnlyList<string> names) =>
        names.Select(name => name switch
        {
            null or "" => throw new ArgumentException("A name must not be empty."),
            [_, .., '*'] => new AclResource(type, name[..^1], AclPatternType.Prefixed),
            _ => new AclResource(type, name),
        });

    private static IEnumerable<(AclResource, AclOperation)> On(
        IReadOnlyList<AclResource> resources, AclResourceType type, params AclOperation[] operations) =>
        from resource in resources where resource.Type == type from operation in operations select (resource, operation);
}
