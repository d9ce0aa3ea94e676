using System.Net;
using ActorBroker.Metadata;
using ActorBroker.Model.Access;
using ActorBroker.Model.Services;

namespace ActorBroker.Server.Access;

/// <summary>On whose behalf a connection speaks: Kafka's principal, written <c>User:alice</c>.</summary>
public sealed record Principal(string Type, string Name)
{
    /// <summary>The type of nearly all.</summary>
    public const string UserType = "User";

    /// <summary>Who has not said who they are.</summary>
    public static Principal Anonymous { get; } = new(UserType, "ANONYMOUS");

    /// <summary>Gets the user's groups. They count for equality, because they affect what the principal may do.</summary>
    internal PrincipalGroups Groups { get; init; } = PrincipalGroups.None;

    /// <summary>Reads what <see cref="ToString"/> wrote; a text without a colon is a user's name.</summary>
    public static Principal Parse(string text) => text.IndexOf(':') is > 0 and var colon ? new(text[..colon], text[(colon + 1)..]) : new(UserType, text);

    public override string ToString() => $"{Type}:{Name}";

    internal static Principal Of(CallerIdentity caller) =>
        caller.Groups.IsEmpty ? Parse(caller.Principal) : Parse(caller.Principal) with { Groups = caller.Groups };

    internal CallerIdentity ToCaller(IPAddress address) => new(ToString(), address) { Groups = Groups };

    /// <summary>Returns whether both are the same user, whatever their groups.</summary>
    internal bool IsSameUser(Principal other) => Type == other.Type && Name == other.Name;

    /// <summary>Returns the principals whose ACLs apply: the user, each group and <c>User:*</c>.</summary>
    internal string[] GetAclPrincipals() => [ToString(), .. Groups.Principals, Acl.Everybody];
}

/// <summary>Decides who may do what. All handlers ask it through <see cref="Network.RequestContext.Check"/>, and nothing else does; a listener without one restricts nobody.</summary>
public interface IAuthorizer
{
    /// <summary>Called on network threads, for every part of a request: it must not wait.</summary>
    bool Allows(Principal principal, IPAddress host, AclOperation operation, Resource resource);

    /// <summary>Whether the right exists on at least one resource of the type.</summary>
    bool AllowsOnAny(Principal principal, IPAddress host, AclOperation operation, ResourceType type);

    /// <summary>Decides as <see cref="Allows"/> does, and says why. For people: it may take its time.</summary>
    AccessExplanation Explain(Principal principal, IPAddress host, AclOperation operation, Resource resource) =>
        new(Allows(principal, host, operation, resource), AccessReason.Unknown);
}
