using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Node.Gateway;

internal sealed partial class NodeGateway : IUserGateway
{
    private volatile PermissionView? permissions;

    public UserUsage Usage { private get; init; } = new();

    public IPermissionView? Permissions
    {
        get
        {
            var known = permissions;
            if (current() is { } target && known?.IsOf(target) != true)
            {
                known = new(options, target.Host, target.Broker.Cluster.Image);
                permissions = known;
            }

            return known;
        }
    }

    private NodeQuotas? Quotas => current()?.Host.Quotas;

    public long? MaxQueuesOf(string principal) => Quotas?.LimitOf(QuotaKey.MaxQueues, principal);

    public string? Connect(string principal) =>
        Usage.Connect(UserLimits.UserOf(principal), Quotas?.LimitOf(QuotaKey.MaxConnections, principal));

    public void Disconnect(string principal) => Usage.Disconnect(UserLimits.UserOf(principal));

    public async Task<int> TakeMutationAsync(CallerIdentity caller, bool isDeletion)
    {
        var client = new MutatingClient(UserLimits.UserOf(caller.Principal), caller.Origin?.ClientId ?? "", IsStrict: !isDeletion);
        var image = Target.Broker.Cluster.Image;
        if (caller.IsNode || image.LevelOf(Feature.ServicesVersion) < 1
            || AppliedQuota.Find(image, QuotaKey.ControllerMutationRate, client.User, client.ClientId) is null)
        {
            return 0;
        }

        var answer = await Target.Broker.AskController<VerdictReply>(new TakeMutation(client)).ConfigureAwait(false);
        return answer.Reply switch
        {
            { Verdict.IsOk: true } => 0,
            { Verdict.Error: MetadataError.ThrottlingQuotaExceeded } reply => Math.Max(1, reply.ThrottleTimeMs),
            var other => throw new IOException(other?.Verdict.Message ?? answer.Message),
        };
    }

    public async Task ReplaceAclsAsync(string principal, IEnumerable<AclGrant> granted, IEnumerable<AclGrant> revoked)
    {
        var acls = granted.Select(one => new Acl(
            (ResourceType)one.ResourceType, one.Name, (AclPatternType)one.PatternType, principal, one.Host, (AclOperation)one.Operation,
            AclPermission.Allow));
        var filters = revoked.Select(one => new AclFilter(
            (ResourceType)one.ResourceType, one.Name, (AclPatternType)one.PatternType, principal, null, (AclOperation)one.Operation,
            AclPermission.Allow));
        var command = new CreateAcls([.. acls.Select(static acl => new NewAcl(Guid.NewGuid(), acl))]) { Revoked = [.. filters] };
        var answer = await Target.Broker.AskController<CreateAclsReply>(command).ConfigureAwait(false);
        if (answer.Reply?.Verdicts.All(static verdict => verdict.IsOk) != true)
        {
            throw new IOException(answer.Reply?.Verdicts.First(static verdict => !verdict.IsOk).Message ?? answer.Message);
        }
    }

    public StorageAccount? StorageOfTopic(string topic) => current()?.Broker.Partitions.Find(topic, 0)?.Account;

    public StorageAccount? StorageOfUser(string principal) => Quotas?.Storage?.Accounts.GetValueOrDefault(UserLimits.UserOf(principal));

    public void ReportUsage(string quota, Func<IEnumerable<(string Principal, long Used)>> read) => Usage.Report(quota, read);

    private sealed class PermissionView(BrokerOptions options, ListenerHost host, ClusterImage image) : IPermissionView
    {
        private ListenerAccess Access => host.AccessOf(options.Listeners[0].Name);

        public bool IsOf(GatewayTarget target) => target.Host == host && target.Broker.Cluster.Image is var latest
            && ReferenceEquals(latest.Acls, image.Acls) && ReferenceEquals(latest.Credentials, image.Credentials);

        public bool HasAccount(string principal)
        {
            var user = UserLimits.UserOf(principal);
            return image.Credentials.ContainsKey((user, ScramMechanism.Sha256))
                || image.Credentials.ContainsKey((user, ScramMechanism.Sha512))
                || options.Listeners.Any(listener => listener.Sasl?.PlainUsers.ContainsKey(user) == true);
        }

        public ScramCredential? FindCredential(string user, ScramMechanism mechanism) =>
            image.Credentials.GetValueOrDefault((user, mechanism));

        public IEnumerable<(AclGrant Rule, bool IsAllowed)> ListAcls(string principal) =>
            from rule in image.Acls.Of(principal)
            let acl = rule.Value
            select (new AclGrant((sbyte)acl.ResourceType, acl.ResourceName, (sbyte)acl.PatternType, acl.Host, (sbyte)acl.Operation),
                acl.Permission == AclPermission.Allow);

        public bool HasAcl(string principal, AclGrant rule, bool isAllowed)
        {
            var pattern = new AclPattern((ResourceType)rule.ResourceType, (AclPatternType)rule.PatternType, rule.Name);
            foreach (var (_, acl) in image.Acls.RulesOf(pattern, principal))
            {
                if ((sbyte)acl.Operation == rule.Operation && acl.Host == rule.Host && (acl.Permission == AclPermission.Allow) == isAllowed)
                {
                    return true;
                }
            }

            return false;
        }

        public bool Allows(CallerIdentity caller, sbyte operation, sbyte resourceType, string name) =>
            Access.Allows(caller, (AclOperation)operation, new Resource((ResourceType)resourceType, name), audit: false);

        public bool? FindAcl(CallerIdentity caller, sbyte operation, sbyte resourceType, string name) =>
            Access.FindAcl(caller, (AclOperation)operation, new Resource((ResourceType)resourceType, name));
    }
}
