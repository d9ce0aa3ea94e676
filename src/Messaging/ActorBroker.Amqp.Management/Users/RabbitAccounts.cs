using System.Security.Cryptography;
using System.Text;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Queues.Topology;
using ActorBroker.Sasl;

namespace ActorBroker.Amqp.Management.Users;

/// <summary>Stores RabbitMQ's users and permissions as passwords and ACLs. The caller must have Alter on the cluster.</summary>
/// <remarks>An interrupted change allows nothing that neither the old nor the new state does, and can be repeated.</remarks>
internal sealed class RabbitAccounts(ManagementScope scope)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly RequestBatcher<AclBinding> newAcls = new(acls => SendAsync(scope.Service.Context, acls));
    private readonly RequestBatcher<ExportedCredential> newPasswords =
        new(passwords => scope.Service.Context.Self.Admin.Users.ImportAsync(passwords, scope.Service.Context.Stopping));

    /// <summary>Gets whether new users are confined to RabbitMQ's protocols. Those that a confined user creates always are.</summary>
    public bool Confines { private get; init; }

    public IDerivedPasswords? Receipts { private get; init; }

    /// <summary>Gets why the cluster cannot enforce permissions; null if it can.</summary>
    public string? Obstacle => Context.Options.Authorizer switch
    {
        { Enabled: false } => "The node enforces no permissions. Set amqp.require-login, or create users with actorbroker users.",
        { AllowEveryoneIfNoAclFound: true } => "Users would reach every queue without an ACL. Turn off allow.everyone.if.no.acl.found.",
        _ when Context.ServicesVersion < 1 => "RabbitMQ's users need the feature services.version 1. Finalize the upgrade.",
        _ => null,
    };

    private ServiceContext Context => scope.Service.Context;

    private bool IsCallerConfined => !scope.Caller.Identity.IsNode && IsConfined(scope.Caller.Principal);

    private TopologyState State => scope.Service.Topology.State;

    /// <summary>The node acts, because an administrator that changes itself would lose its permission halfway.</summary>
    private KafkaAdmin Admin => Context.Self.Admin;

    private IPermissionView View => ((IUserGateway)Context.Node.Gateway!).Permissions!;

    /// <summary>Gets the mechanism under which the node finds a password; null if it checks no stored passwords.</summary>
    public ScramMechanism? Mechanism => Context.Node.ClientListener.Sasl?.EnabledMechanisms switch
    {
        null => Context.Options.Amqp.RequiresLogin ? ScramMechanism.Sha512 : null,
        var enabled when enabled.Contains(SaslMechanisms.ScramSha512) => ScramMechanism.Sha512,
        var enabled => enabled.Contains(SaslMechanisms.ScramSha256) ? ScramMechanism.Sha256 : null,
    };

    public static bool IsReserved(string user) => user is "" or "*" or "ANONYMOUS" || user.Any(char.IsControl);

    public RabbitUser? Find(string user) => State.Users.GetValueOrDefault(RabbitUser.PrincipalOf(user));

    public bool HasPassword(string user) => View.HasAccount(RabbitUser.PrincipalOf(user));

    public IEnumerable<AclBinding> ListAcls(string user) =>
        from acl in View.ListAcls(RabbitUser.PrincipalOf(user))
        select new AclBinding(
            new((AclResourceType)acl.Rule.ResourceType, acl.Rule.Name, (AclPatternType)acl.Rule.PatternType), RabbitUser.PrincipalOf(user),
            (AclOperation)acl.Rule.Operation, acl.Rule.Host, acl.IsAllowed ? AclPermission.Allow : AclPermission.Deny);

    /// <summary>Returns a RabbitMQ user's password; null if it has none, or one for each mechanism.</summary>
    public ExportedCredential? FindCredential(string user) => Find(user) is null ? null
        : (View.FindCredential(user, ScramMechanism.Sha256), View.FindCredential(user, ScramMechanism.Sha512)) switch
        {
            ({ } only, null) => new(user, ScramMechanism.Sha256, only),
            (null, { } only) => new(user, ScramMechanism.Sha512, only),
            _ => null,
        };

    /// <summary>A confined administrator would otherwise reach Kafka by setting another user's password.</summary>
    /// <exception cref="QueueException">The caller is confined to RabbitMQ's protocols, and the user is not.</exception>
    public void DemandPeer(string user)
    {
        if (IsCallerConfined && !IsConfined(RabbitUser.PrincipalOf(user)) && (Find(user) is not null || IsForeign(user)))
        {
            throw QueueException.Invalid($"The user '{user}' can use Kafka, so only an administrator who can too may change it.");
        }
    }

    /// <summary>Returns whether a principal has a password or permissions, but is not one of RabbitMQ's users.</summary>
    public bool IsForeign(string user) => Find(user) is null && (HasPassword(user)
        || ListAcls(user).Any(static acl => acl.Permission == AclPermission.Allow && acl.Resource.Name != ImportSource.RabbitMq.Marker));

    /// <exception cref="QueueException">The user could not log in, or would gain the permissions of another principal.</exception>
    public void Check(RabbitLogin login)
    {
        var name = login.User.Name;
        var error = login switch
        {
            _ when IsReserved(name) => "The name is reserved or invalid. Rename the user.",
            _ when IsForeign(name) =>
                "The principal already has a password or ACLs, and keeps them. Change it with actorbroker users and actorbroker acls.",
            _ when Context.Options.Authorizer.SuperUsers.Contains(RabbitUser.PrincipalOf(name))
                && !login.User.HasAnyTag(RabbitUser.Administrator) => "The name belongs to a super user. Rename the user.",
            _ when Context.Options.Amqp.LoopbackUsers.Contains(name)
                && (Context.Options.Authorizer.SuperUsers.Contains(RabbitUser.PrincipalOf(name)) || IsForeign("*")) =>
                "super.users or the ACLs of User:* would apply from any address. Rename the user, or remove it from amqp.loopback-users.",
            not { Password: null, Hash: null } when Mechanism is null =>
                "The node checks no stored passwords. Enable SCRAM on its SASL listener, or without one set amqp.require-login.",
            _ => null,
        };
        if (error is not null)
        {
            throw QueueException.Invalid(error);
        }
    }

    public bool IsStored(RabbitLogin login) => Find(login.User.Name) == login.User
        && (login.KeepsPassword || Receipts?.Covers(login.User.Name) == true || HasOnly(login.User.Name, CredentialOf(login)))
        && HasAll(login.User.Name, RabbitAcls.Of(login.User));

    /// <param name="acls">The permission's ACLs.</param>
    public bool IsStored(RabbitPermission permission, IEnumerable<AclBinding> acls) =>
        State.Permissions.GetValueOrDefault((permission.VirtualHost, permission.User)) == permission && HasAll(permission.User, acls);

    public bool IsStored(AclBinding acl) => Has(View, acl);

    public async Task SetAsync(RabbitLogin login)
    {
        var user = login.User;
        DemandPeer(user.Name);
        if (Find(user.Name) is null)
        {
            var permission = Confines || IsCallerConfined ? AclPermission.Deny : AclPermission.Allow;
            await CreateAsync([RabbitAcls.MarkerOf(user.Name, permission)]);
        }

        // A tag and the permissions in the default virtual host share some ACLs.
        var kept = State.Permissions.GetValueOrDefault((VirtualHostDefinition.Default, user.Name)) is { } own ? RabbitAcls.Of(own) : [];
        if (Find(user.Name) is { } earlier && earlier.Tags != user.Tags)
        {
            await RevokeAsync(RabbitAcls.OfAnyRelease(earlier).Except(RabbitAcls.Of(user)).Except(kept));
        }

        await scope.Service.Topology.ChangeAsync(new(user));
        if (!login.KeepsPassword)
        {
            await StorePasswordAsync(user.Name, CredentialOf(login));
        }

        await CreateAsync(Confine(user.Name, RabbitAcls.Of(user)));
        scope.Caller.AuditChange(RabbitUser.PrincipalOf(user.Name), $"set with the tags [{user.Tags}]");
    }

    /// <summary>Replaces the user's permissions in a virtual host. ACLs that an operator has added stay until a pattern changes.</summary>
    public async Task SetAsync(RabbitPermission permission)
    {
        var (host, user, configure, write, read) = permission;
        DemandPeer(user);
        var acls = RabbitAcls.Of(permission);
        if (State.Permissions.GetValueOrDefault((host, user)) is var current && current != permission)
        {
            await ReplaceAsync(user, current is null ? [] : Confine(user, acls), [.. ListGranted(permission).Except(acls)]);
            await scope.Service.Topology.ChangeAsync(new(permission));
        }

        await CreateAsync(Confine(user, acls));
        scope.Caller.AuditChange(RabbitUser.PrincipalOf(user), $"set the permissions in vhost '{host}': '{configure}' '{write}' '{read}'");
    }

    /// <summary>Deletes a user with all its ACLs, which a later user with the same name must not inherit.</summary>
    public async Task DeleteAsync(RabbitUser user)
    {
        DemandPeer(user.Name);
        await StorePasswordAsync(user.Name, null);
        await DeleteAclsAsync([new() { Principal = RabbitUser.PrincipalOf(user.Name) }]);
        await scope.Service.Topology.ChangeAsync(new(user, IsDeletion: true));
        scope.Caller.AuditChange(RabbitUser.PrincipalOf(user.Name), "deleted");
    }

    public async Task DeleteAsync(RabbitPermission permission)
    {
        await RevokeAsync(ListGranted(permission).Except(AclsOfTags(permission.User)));
        await scope.Service.Topology.ChangeAsync(new(permission, IsDeletion: true));
        scope.Caller.AuditChange(RabbitUser.PrincipalOf(permission.User), $"cleared the permissions in vhost '{permission.VirtualHost}'");
    }

    /// <summary>Creates ACLs, and waits until this node decides by them.</summary>
    public async Task CreateAsync(IReadOnlyList<AclBinding> acls)
    {
        if (acls is not [])
        {
            await newAcls.SendAsync(acls);
            await UntilAsync(() => acls.All(IsStored));
        }
    }

    private static async Task SendAsync(ServiceContext context, List<AclBinding> acls)
    {
        foreach (var result in await context.Self.Admin.Acls.CreateAsync(acls, context.Stopping))
        {
            result.ThrowIfFailed();
        }
    }

    private static bool Has(IPermissionView view, AclBinding acl) =>
        view.HasAcl(acl.Principal, ToGrant(acl), acl.Permission == AclPermission.Allow);

    private bool IsConfined(string principal) =>
        View.ListAcls(principal).Any(static acl => !acl.IsAllowed && acl.Rule.Name == ImportSource.RabbitMq.Marker);

    private static AclGrant ToGrant(AclBinding acl) =>
        new((sbyte)acl.Resource.Type, acl.Resource.Name, (sbyte)acl.Resource.Pattern, acl.Host, (sbyte)acl.Operation);

    private async Task ReplaceAsync(string user, List<AclBinding> granted, List<AclBinding> revoked)
    {
        if (Context.ServicesVersion < 2 || granted is [] || revoked is [])
        {
            // What both the old and the new patterns allow stays allowed throughout.
            await CreateAsync(granted);
            await RevokeAsync(revoked);
            return;
        }

        try
        {
            await ((IUserGateway)Context.Node.Gateway!)
                .ReplaceAclsAsync(RabbitUser.PrincipalOf(user), granted.Select(ToGrant), revoked.Select(ToGrant));
        }
        catch (IOException error)
        {
            throw new QueueException(QueueError.Unavailable, $"failed to change the permissions of {user}: {error.Message}");
        }
    }

    /// <summary>The stored patterns count too, because this node may not have the latest.</summary>
    private IEnumerable<AclBinding> ListGranted(RabbitPermission permission) =>
        ListAcls(permission.User).Where(acl => RabbitAcls.IsPermissionIn(permission.VirtualHost, acl))
            .Select(static acl => acl with { Host = "*" })
            .Union(State.Permissions.GetValueOrDefault((permission.VirtualHost, permission.User)) is { } old ? RabbitAcls.Of(old) : []);

    private IEnumerable<AclBinding> AclsOfTags(string user) => Find(user) is { } found ? RabbitAcls.Of(found) : [];

    private bool HasAll(string user, IEnumerable<AclBinding> acls)
    {
        var view = View;
        return Confine(user, acls).TrueForAll(acl => Has(view, acl));
    }

    private List<AclBinding> Confine(string user, IEnumerable<AclBinding> acls) => Context.Options.Amqp.LoopbackUsers.Contains(user)
        ? [.. acls.SelectMany(static acl => (AclBinding[])[acl with { Host = "127.0.0.1" }, acl with { Host = "::1" }])]
        : [.. acls];

    private Task RevokeAsync(IEnumerable<AclBinding> acls) =>
        DeleteAclsAsync([.. acls.Select(static acl => AclFilter.Of(acl) with { Host = null })]);

    private async Task DeleteAclsAsync(List<AclFilter> filters)
    {
        foreach (var result in filters is [] ? [] : await Admin.Acls.DeleteAsync(filters, Context.Stopping))
        {
            result.ThrowIfFailed();
        }
    }

    private ExportedCredential? CredentialOf(RabbitLogin login)
    {
        var credential = DeriveCredential(login);
        Receipts?.Add(login.User.Name, credential);
        return credential;
    }

    /// <summary>An unchanged password keeps its credential, because a new one closes the user's connections.</summary>
    private ExportedCredential? DeriveCredential(RabbitLogin login)
    {
        var name = login.User.Name;
        if (login.Password is not { Value: var password })
        {
            return login.Hash is null ? null : new(name, ImportedHash.Mechanism, login.Hash.Value);
        }

        var mechanism = Mechanism!.Value;
        var current = View.FindCredential(name, mechanism);
        if (current is not null && current == Derive(current.Salt, current.Iterations))
        {
            return new(name, mechanism, current);
        }

        // Nodes that load the same file concurrently must arrive at the same salt.
        var source = HMACSHA256.HashData(current?.StoredKey ?? [], Encoding.UTF8.GetBytes(
            $"{Context.ClusterId} {scope.Service.Topology.Topic.Locate()?.TopicId} {name}"));
        return new(name, mechanism, Derive(ScramKeys.SaltOf(source), ScramCredential.LeastIterations));

        ScramCredential Derive(byte[] salt, int iterations) =>
            ScramKeys.CredentialOf(mechanism, ScramKeys.SaltPassword(mechanism, password, salt, iterations), salt, iterations);
    }

    private bool HasOnly(string user, ExportedCredential? wanted) => Enum.GetValues<ScramMechanism>()
        .All(mechanism => View.FindCredential(user, mechanism) == (mechanism == wanted?.Mechanism ? wanted.Credential : null));

    private async Task StorePasswordAsync(string user, ExportedCredential? wanted)
    {
        if (wanted is not null)
        {
            await newPasswords.SendAsync([wanted]);
        }

        foreach (var other in Enum.GetValues<ScramMechanism>()
            .Where(one => wanted is null || (one != wanted.Mechanism && View.FindCredential(user, one) is not null)))
        {
            try
            {
                await Admin.Users.RemovePasswordAsync(user, other, Context.Stopping);
            }
            catch (KafkaException error) when (error.Error == ErrorCode.ResourceNotFound)
            {
                // The user has no password for this mechanism.
            }
        }

        await UntilAsync(() => HasOnly(user, wanted));
    }

    /// <summary>Waits for a stored change to reach this node. It never does if another request has replaced it meanwhile.</summary>
    private async Task UntilAsync(Func<bool> isVisible)
    {
        const int MaxWaitMs = 5000;
        for (var endMs = Context.Time.NowMs() + MaxWaitMs; !isVisible() && Context.Time.NowMs() < endMs;)
        {
            await Task.Delay(PollInterval, Context.Time, Context.Stopping);
        }
    }
}
