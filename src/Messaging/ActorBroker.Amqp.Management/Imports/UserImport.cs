using ActorBroker.Amqp.Management.Common;
using ActorBroker.Amqp.Management.Users;
using ActorBroker.Client;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Imports;

/// <summary>One change of an import.</summary>
internal sealed record ImportStep(string Section, string Place, Func<Task> Apply);

/// <summary>Plans the users and permissions of a definitions file. An entry that cannot be imported is skipped, and named.</summary>
/// <param name="planned">The definitions with the file's virtual hosts.</param>
internal sealed class UserImport(ManagementScope scope, DefinitionsFile file, TopologyState planned, RabbitAccounts accounts)
{
    private readonly HashSet<string> imported = [];

    /// <summary>The users with a restriction that is unreadable, which must not get their permissions without it.</summary>
    private readonly HashSet<string> withheld = [];

    /// <summary>Gets the changes by their keys. An entry that is already stored has none.</summary>
    public OrderedDictionary<string, ImportStep?> Steps { get; } = [];

    public void Plan()
    {
        var obstacle = accounts.Obstacle
            ?? (file.IsForOneHost ? "Users belong to the cluster. Import the file without a virtual host."
                : scope.AllowsCluster(AclOperation.Alter) ? null
                : "Importing users and permissions needs Alter on the cluster.");
        foreach (var entry in file.UserEntries)
        {
            try
            {
                Action<UserEntry> plan = obstacle is not null ? throw QueueException.Invalid(obstacle) : entry.Section switch
                {
                    "users" => PlanUser,
                    "permissions" => PlanPermission,
                    _ => PlanTopicPermission,
                };
                accounts.DemandPeer(entry.User);
                plan(entry);
            }
            catch (QueueException error) when (error.Kind == QueueError.PreconditionFailed)
            {
                Skip(entry, error.Message);
                withheld.UnionWith(entry.Section == "topic_permissions" ? [entry.User] : []);
            }
        }
    }

    private void PlanUser(UserEntry entry)
    {
        var login = RabbitLogin.Read(entry.User, entry.Fields);
        var hasLimits = entry.Fields.Object("limits")?.Names.Any() == true;
        accounts.Check(login);
        imported.Add(entry.User);
        Add(entry, login.User.GetKey(), accounts.IsStored(login), () => accounts.SetAsync(login));
        if (hasLimits)
        {
            Skip(entry with { Section = "limits" }, $"A user's limits are not imported. {ManagementErrors.AlternativeTo("user-limits")}");
        }

        if (login.User.HasAnyTag("policymaker") && !login.User.HasAnyTag(RabbitUser.Administrator))
        {
            Skip(entry with { Section = "tags" }, "The tag policymaker acts as management. Set policies as an administrator.");
        }

        if (login.User.HasAnyTag("impersonator"))
        {
            Skip(entry with { Section = "tags" }, "The tag impersonator has no effect. Publish without another user's user_id.");
        }
    }

    private void PlanPermission(UserEntry entry)
    {
        var permission = RabbitAcls.ReadPermission(entry.VirtualHost ?? throw BodyFields.Missing("vhost"), entry.User, entry.Fields);
        var error = !imported.Contains(entry.User) && accounts.Find(entry.User) is null ? "Its user is not imported."
            : !planned.HasVirtualHost(permission.VirtualHost) ? "The virtual host does not exist. Add it to the file."
            : withheld.Contains(entry.User) ? "A topic permission of the user is invalid. Correct it."
            : null;
        if (error is not null)
        {
            throw QueueException.Invalid(error);
        }

        var (acls, inexpressible) = RabbitAcls.Translate(permission);
        inexpressible.ForEach(reason => Skip(entry, reason));
        Add(entry, permission.GetKey(), accounts.IsStored(permission, acls), () => accounts.SetAsync(permission));
    }

    /// <summary>A topic permission only restricts, so skipping it would grant more than RabbitMQ does.</summary>
    private void PlanTopicPermission(UserEntry entry)
    {
        var exchange = new EntityName(entry.VirtualHost ?? throw BodyFields.Missing("vhost"), entry.Fields.RequiredName("exchange"));
        if (RabbitAccounts.IsReserved(entry.User) || accounts.IsForeign(entry.User))
        {
            throw QueueException.Invalid("Its user is not imported.");
        }

        foreach (var (field, operation) in ((string, AclOperation)[])[("write", AclOperation.Write), ("read", AclOperation.Read)])
        {
            // RabbitMQ applies it only to topic exchanges.
            var pattern = entry.Fields.Text(field) ?? "";
            if (planned.FindExchange(exchange) is { Type: not Exchanges.Topic } || pattern is ".*" or "^.*" or "^.*$")
            {
                continue;
            }

            var denial = new AclBinding(
                new(AclResourceType.Topic, ResourceNames.OfExchange(exchange)), RabbitUser.PrincipalOf(entry.User), operation,
                Permission: AclPermission.Deny);
            Add(entry, $"{denial}", accounts.IsStored(denial), () => accounts.CreateAsync([denial]));
            Skip(entry, $"ACLs ignore routing keys, so the {field} pattern '{pattern}' denies all of exchange '{exchange.Name}'. "
                + $"To allow all keys, remove this entry and the deny ACL on {denial.Resource.Name}.");
        }
    }

    private void Add(UserEntry entry, string key, bool isStored, Func<Task> apply) =>
        Steps[key] = isStored ? null : new(entry.Section, entry.Place, apply);

    private void Skip(UserEntry entry, string reason) => file.Skipped.Add(new(entry.Section, entry.User, entry.VirtualHost, reason));
}
