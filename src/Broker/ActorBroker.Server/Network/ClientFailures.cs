using System.Net;
using ActorBroker.Model.Figures;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Network;

/// <summary>Records the failures that a client or its operator must fix, and logs those that have no other log line. Thread-safe.</summary>
internal sealed class ClientFailures(FailureTable table, ILogger logger)
{
    /// <summary>Clients also request a topic while they wait for its creation or deletion.</summary>
    private const int MinUnknownTopicMs = 10_000;

    /// <inheritdoc cref="FailureTable.List"/>
    public List<FailingClient> List() => table.List();

    /// <summary>Records a connection that was closed before it could be used. The caller logs it.</summary>
    public void OnConnectionFailed(string kind, string listener, IPAddress from, string reason) =>
        table.Add(new(kind, $"{from}", null, listener, AclText.Visible(reason)));

    /// <inheritdoc cref="OnConnectionFailed(string, string, IPAddress, string)"/>
    public void OnConnectionFailed(string kind, ConnectionInfo client, string reason) =>
        OnConnectionFailed(kind, client.Listener.Name, client.Remote.Address, reason);

    public void OnLimit(string listener, IPAddress from, int limit, string setting) =>
        OnConnectionFailed(ClientFailureKind.Limit, listener, from, $"{limit} connections are open, the maximum that {setting} allows");

    /// <summary>Errors that a leader change causes are not recorded, and denials are recorded by <see cref="OnDenied"/>.</summary>
    public void OnProduceFailed(RequestContext request, string topic, ErrorCode error, string? message, bool isSilent)
    {
        if (error is ErrorCode.CorruptMessage or ErrorCode.InvalidRecord or ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge
            or ErrorCode.InvalidTimestamp or ErrorCode.InvalidTopicException or ErrorCode.PolicyViolation or ErrorCode.InvalidRequest
            or ErrorCode.UnsupportedCompressionType or ErrorCode.UnsupportedForMessageFormat or ErrorCode.InvalidRequiredAcks)
        {
            Add(request, ClientFailureKind.Produce, topic, $"{error}", message, new FailureRule(isSilent));
        }
    }

    /// <summary>Records the errors of whole requests that follow from a client's own settings.</summary>
    public void OnErrorResponse(RequestContext request, ErrorCode error)
    {
        if (error is ErrorCode.InconsistentGroupProtocol or ErrorCode.InvalidSessionTimeout or ErrorCode.InvalidGroupId
            or ErrorCode.GroupMaxSizeReached or ErrorCode.FencedInstanceId or ErrorCode.UnreleasedInstanceId
            or ErrorCode.UnsupportedAssignor or ErrorCode.InvalidRegularExpression or ErrorCode.InvalidTransactionTimeout)
        {
            Add(request, ClientFailureKind.Request, $"{request.ApiKey}", $"{error}", error.Message(), default);
        }
    }

    public void OnUnknownTopic(RequestContext request, string topic, Func<bool> exists)
    {
        // Services poll for their own topics, and report a missing topic of their users themselves.
        if (!request.Connection.IsOfService)
        {
            var rule = new FailureRule(MinDurationMs: MinUnknownTopicMs, Recheck: failure => exists() ? null : failure);
            Add(request, ClientFailureKind.UnknownTopic, topic, nameof(ErrorCode.UnknownTopicOrPartition), null, rule);
        }
    }

    /// <summary>Records a denial until the principal gets the permission. The auditor logs it.</summary>
    public void OnDenied(
        IAuthorizer authorizer, Principal principal, IPAddress from, string? clientId, AclOperation operation, Resource resource)
    {
        var asked = resource with { Name = AclText.Short(resource.Name) };
        var name = $"{principal}";
        var failure = new FailingClient(ClientFailureKind.Denied, $"{from}", AclText.Visible(name), AclText.Of(asked), $"{operation}")
        {
            ClientId = AclText.Visible(clientId ?? ""),
        };
        table.Add(failure, new FailureRule(Recheck: latest => authorizer.Explain(principal, from, operation, asked) switch
        {
            { IsAllowed: true } => null,
            var why => latest with
            {
                Message = why.Text,
                Command = AclText.HasCommandToAllow(name, asked, why) ? AclText.CommandToAllow(name, operation, asked, why) : null,
            },
        }));
    }

    private void Add(RequestContext request, string kind, string subject, string code, string? message, FailureRule rule)
    {
        var client = request.Connection;
        if (client.IsNode)
        {
            return;
        }

        var failure = new FailingClient(
            kind, $"{client.Remote.Address}", AclText.Visible($"{client.Principal}"), AclText.Visible(subject), code)
        {
            ClientId = AclText.Visible(request.ClientId ?? ""),
            Message = message is null ? null : AclText.Visible(message),
        };
        if (table.Add(failure, rule) is > 0 and var count)
        {
            var reason = failure.Message is null ? code : $"{code}: {failure.Message}";
            NetworkTrace.ClientFailing(logger, request.ApiKey, failure.DescribeClient(), failure.Subject, count, reason);
        }
    }
}
