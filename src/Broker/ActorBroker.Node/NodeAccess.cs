using System.Net;
using System.Runtime.CompilerServices;
using ActorBroker.Metadata;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Node.Status;
using ActorBroker.Server;
using ActorBroker.Server.Access;
using ActorBroker.Server.Auditing;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>What decides on the clients of a node, and where it is written down.</summary>
internal sealed class NodeAccess : IAsyncDisposable
{
    private NodeAccess(IAuthorizer? authorizer, AuditTrail? trail) => (Authorizer, Trail) = (authorizer, trail);

    /// <summary>Null when everybody may do everything.</summary>
    public IAuthorizer? Authorizer { get; }

    /// <summary>Null when there is no audit.</summary>
    public AuditTrail? Trail { get; }

    public static NodeAccess Of(NodeParts node, NodeEnvironment environment)
    {
        var options = node.Start.Options;
        var hasDefaultAudit = ClusterDefaults.HasDefaultAudit(options, node.Broker.Cluster.Image);
        return new NodeAccess(
            options.Authorizer.Enabled ? AuthorizerOf(options, node.Broker, hasDefaultAudit) : null,
            options.Audit is { Topic: null, File: null } && !hasDefaultAudit
                ? null
                : StartAudit(options.Audit, hasDefaultAudit, node, environment));
    }

    /// <summary>Decides for the console of this machine.</summary>
    public bool Allows(Principal principal, AclOperation operation, Resource resource) => Authorizer?.Allows(principal, IPAddress.Loopback, operation, resource) != false;

    /// <summary>Answers <c>actorbroker acls --why</c>.</summary>
    public RightReport Explain(RightQuestion question)
    {
        var colon = question.Principal.IndexOf(':', StringComparison.Ordinal);
        var host = IPAddress.Loopback;
        var problem = Authorizer is null ? "this node has no authorizer (authorizer.class.name): all operations are allowed"
            : colon <= 0 ? $"'{question.Principal}' is not a valid principal; use the form User:alice"
            : question.Host is not null && !IPAddress.TryParse(question.Host, out host) ? $"'{question.Host}' is not a valid IP address"
            : null;
        if (problem is not null)
        {
            return RightReport.Of(problem);
        }

        if (!TryParse(question.Operation, out AclOperation operation) || operation is AclOperation.Any or AclOperation.All)
        {
            return RightReport.Of(
                $"'{question.Operation}' is not a valid operation; "
                + $"expected one of {string.Join(", ", Enum.GetValues<AclOperation>().Except([AclOperation.Any, AclOperation.All]))}");
        }

        if (!TryParse(question.ResourceType, out ResourceType type) || type == ResourceType.Any || (question.ResourceName is null && type != ResourceType.Cluster))
        {
            return RightReport.Of(
                $"'{question.ResourceType} {question.ResourceName}' is not a valid resource; expected one of "
                + $"{string.Join(", ", Enum.GetValues<ResourceType>().Except([ResourceType.Any]))}. All types except Cluster need a name");
        }

        var resource = type == ResourceType.Cluster ? Resource.Cluster : new Resource(type, question.ResourceName!);
        var explanation = Authorizer!.Explain(new Principal(question.Principal[..colon], question.Principal[(colon + 1)..]), host!, operation, resource);
        return new RightReport(null)
        {
            IsAllowed = explanation.IsAllowed,
            Reason = explanation.Text,
            Acl = explanation.Acl is { } acl ? AclText.Of(acl) : null,
            Rule = explanation.Acl,
            Command = explanation.IsAllowed || !AclText.HasCommandToAllow(question.Principal, resource, explanation)
                ? null
                : AclText.CommandToAllow(question.Principal, operation, resource, explanation),
        };
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var stream in Trail?.Streams ?? [])
        {
            await stream.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>As Kafka's tools take names: with or without underscores, in any case.</summary>
    private static bool TryParse<T>(string text, out T value)
        where T : struct, Enum => Enum.TryParse(text.Replace("_", "", StringComparison.Ordinal), ignoreCase: true, out value) && Enum.IsDefined(value) && !char.IsAsciiDigit(text[0]);

    private static StandardAuthorizer AuthorizerOf(BrokerOptions options, Broker broker, bool hasDefaultAudit) =>
        new(options.Authorizer, () => broker.Cluster.Image.Acls)
        {
            ProtectedTopics =
            [
                .. Inventory.Of(options).SensitiveTopics(), Inventory.StandbyTopic, Inventory.LossTopic,
                .. hasDefaultAudit ? [Inventory.DefaultAuditTopic] : Array.Empty<string>(),
            ],
            Queues = options.Queues,
            SchemaTopic = options.Registry.ProtectsTopic ? options.Registry.Topic : null,
            FindAnonymousLimits = options.Authorizer.RestrictsAnonymous ? FollowLimits(broker) : null,
        };

    private static Func<AnonymousLimits> FollowLimits(Broker broker)
    {
        var limits = new ConditionalWeakTable<BrokerOptions, AnonymousLimits>();
        return () => limits.GetValue(broker.Live.Current, static current => new(current));
    }

    private static AuditTrail StartAudit(AuditOptions options, bool hasDefaultTopic, NodeParts node, NodeEnvironment environment)
    {
        var logger = environment.Loggers.CreateLogger(AuditStream.MeterName);
        var (self, time) = (node.Broker.NodeId, environment.Clocks.Waits);
        var streams = new List<AuditStream>();
        if (options.File is { } file)
        {
            streams.Add(new(new AuditFile(file, options.FileMaxBytes), self, options.QueueEntries, logger, time));
        }

        if ((hasDefaultTopic ? Inventory.DefaultAuditTopic : options.Topic) is { } topic)
        {
            var target = new AuditTopic(topic, node.Broker, node.Shares.Appends, time);
            streams.Add(new(target, self, options.QueueEntries, logger, time) { OmitsHousekeeping = hasDefaultTopic });
        }

        return new AuditTrail(self, streams);
    }
}
