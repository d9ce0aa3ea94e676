using ActorBroker.Amqp.Management.Common;
using ActorBroker.Client;
using ActorBroker.Model.Security;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Users;

/// <summary>Converts RabbitMQ's tags and permissions to ACLs. It does no I/O.</summary>
internal static class RabbitAcls
{
    /// <summary>The starts of the resource names of all queues and exchanges.</summary>
    private static readonly string[] AllPrefixes = [.. ResourceNames.PrefixesOf(VirtualHostDefinition.Default), "vhost."];

    /// <exception cref="QueueException">A pattern is missing or too long.</exception>
    public static RabbitPermission ReadPermission(string virtualHost, string user, BodyFields body)
    {
        return new(virtualHost, user, Read("configure"), Read("write"), Read("read"));

        string Read(string field) => EntityJson.CheckLength(body.Text(field) ?? throw BodyFields.Missing(field), field);
    }

    /// <summary>Returns a sentence and a remedy for each pattern that grants nothing.</summary>
    public static List<string> FindInexpressible(RabbitPermission permission) => Translate(permission).Inexpressible;

    public static List<AclBinding> Of(RabbitPermission permission) => Translate(permission).Acls;

    /// <summary>Returns the results of both <see cref="Of(RabbitPermission)"/> and <see cref="FindInexpressible"/>.</summary>
    public static (List<AclBinding> Acls, List<string> Inexpressible) Translate(RabbitPermission permission)
    {
        var principal = RabbitUser.PrincipalOf(permission.User);
        List<AclBinding> acls = [];
        List<string> inexpressible = [];
        string? parsed = null;
        List<AclResource>? resources = null;
        foreach (var (name, pattern, operations) in FieldsOf(permission))
        {
            // Most users have the same pattern in several fields.
            resources = pattern == parsed ? resources : ResourcesOf(permission.VirtualHost, pattern);
            parsed = pattern;
            if (resources is null)
            {
                inexpressible.Add($"ACLs cannot express the {name} pattern '{pattern}', so it grants nothing. "
                    + @"Use anchored names and prefixes with escaped periods, such as ^(orders\..*|audit)$. "
                    + "A prefix can have only letters, digits, periods, underscores and hyphens, so end it before a colon.");
                continue;
            }

            foreach (var resource in resources)
            {
                foreach (var operation in operations)
                {
                    acls.Add(new(resource, principal, operation));
                }
            }
        }

        // In RabbitMQ, every user of a virtual host can list and passively declare all its queues and exchanges.
        foreach (var prefix in ResourceNames.PrefixesOf(permission.VirtualHost))
        {
            acls.Add(new(Prefixed(prefix), principal, AclOperation.Describe));
        }

        return (acls, inexpressible);
    }

    public static AclBinding MarkerOf(string user, AclPermission permission) =>
        new(new(AclResourceType.Topic, ImportSource.RabbitMq.Marker), RabbitUser.PrincipalOf(user), AclOperation.Describe, "*", permission);

    /// <summary>1.0.0 also let the tag monitoring describe the queues of all virtual hosts.</summary>
    public static IEnumerable<AclBinding> OfAnyRelease(RabbitUser user) => !user.HasAnyTag("monitoring") ? Of(user)
        : Of(user).Union(Of(user with { Tags = RabbitUser.Administrator }).Where(static acl => acl.Operation == AclOperation.Describe));

    public static IEnumerable<AclBinding> Of(RabbitUser user)
    {
        var principal = RabbitUser.PrincipalOf(user.Name);
        AclResource[] visible = user.HasAnyTag(RabbitUser.Administrator) ? [AclResource.Cluster, .. AllPrefixes.Select(Prefixed)]
            : user.HasAnyTag("monitoring") ? [AclResource.Cluster]
            : [];
        return visible.Select(resource => new AclBinding(resource, principal, AclOperation.Describe))
            .Concat(user.HasAnyTag(RabbitUser.Administrator) ? [new(AclResource.Cluster, principal, AclOperation.Alter)] : []);
    }

    /// <summary>Returns whether an ACL grants configure, write or read in a virtual host.</summary>
    public static bool IsPermissionIn(string virtualHost, AclBinding acl) =>
        acl is { Permission: AclPermission.Allow, Resource.Type: AclResourceType.Topic }
        && acl.Operation is AclOperation.Create or AclOperation.Delete or AclOperation.Write or AclOperation.Read or AclOperation.All
        && Array.Exists(ResourceNames.PrefixesOf(virtualHost), prefix => acl.Resource.Name.StartsWith(prefix, StringComparison.Ordinal));

    private static (string Name, string Pattern, AclOperation[] Operations)[] FieldsOf(RabbitPermission permission) =>
    [
        ("configure", permission.Configure, [AclOperation.Create, AclOperation.Delete]),
        ("write", permission.Write, [AclOperation.Write]),
        ("read", permission.Read, [AclOperation.Read]),
    ];

    /// <summary>Returns null if ACLs cannot express the pattern.</summary>
    private static List<AclResource>? ResourcesOf(string virtualHost, string pattern) =>
        PermissionPattern.Parse(pattern)?.Parts.SelectMany(part => ResourcesOf(new(virtualHost, part.Text), part.IsPrefix)).ToList();

    /// <summary>RabbitMQ has no Kafka topics, so no pattern grants the exchange of one.</summary>
    private static IEnumerable<AclResource> ResourcesOf(EntityName name, bool isPrefix) =>
        isPrefix ? ResourceNames.PrefixesOf(name.VirtualHost).Select(start => Prefixed(start + name.Name))
        : Exchanges.TopicOf(name.Name) is not null ? []
        : [new(AclResourceType.Topic, ResourceNames.OfQueue(name)), new(AclResourceType.Topic, ResourceNames.OfExchange(name))];

    private static AclResource Prefixed(string prefix) => new(AclResourceType.Topic, prefix, AclPatternType.Prefixed);
}
