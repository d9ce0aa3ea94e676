using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Auditing;

/// <summary>Where a node's audit goes.</summary>
public sealed record AuditTrail(NodeId Node, IReadOnlyList<AuditStream> Streams);

/// <summary>Tells what was refused to clients, in the log and in the audit, and what they changed, in the audit. Any thread; never waits.</summary>
internal sealed class Auditor(ILogger logger, IAuthorizer? authorizer, AuditTrail? trail, TimeProvider time)
{
    private readonly RefusalCounter refusals = new(time);
    private readonly FailureTable failedChanges = new((long)RefusalCounter.Window.TotalMilliseconds, time);

    /// <summary>Whether somebody wants to know what the requests of an API changed.</summary>
    public bool Follows(ApiKey api) => trail is not null && AuditedChanges.AreMadeBy(api);

    /// <summary>A client asked for what it may not do.</summary>
    public void Refused(in AuditedClient asking, AclOperation operation, Resource asked, string? reason = null)
    {
        // A name may be as long as a request, and is remembered for a while.
        var resource = asked with { Name = AclText.Short(asked.Name) };
        var client = asking with { ClientId = asking.ClientId is { } clientId ? AclText.Short(clientId) : null };
        var refusal = new RefusedRight(client.Principal, client.Host, operation, resource) { Listener = client.Listener, Reason = reason };
        if (!refusals.IsFirst(client, refusal))
        {
            return;
        }

        var explanation = Explain(refusal);
        if (reason is not null && logger.IsEnabled(LogLevel.Information))
        {
            var (principal, name) = (AclText.Visible(client.Principal.ToString()), AclText.Of(resource));
            AuditTrace.DeniedByRule(logger, principal, client.Host, operation, name, client.ApiName, reason);
        }
        else if (logger.IsEnabled(LogLevel.Information))
        {
            AuditTrace.Refused(
                logger, AclText.Visible(client.Principal.ToString()), client.Host.ToString(), client.ClientId is { } id ? AclText.Visible(id) : null, operation, AclText.Of(resource), client.ApiName, explanation.Text,
                AclText.CommandToAllow(client.Principal.ToString(), operation, resource, explanation));
        }

        Write(client, refusal, explanation, 1);
    }

    /// <summary>A request of an API that is followed was answered.</summary>
    public void Answered(in AuditedClient client, IApiRequest request, IApiResponse response)
    {
        foreach (var change in AuditedChanges.Of(request, response))
        {
            Changed(client, change);
        }
    }

    public void Changed(in AuditedClient client, AuditedChange change)
    {
        if (trail is not null)
        {
            var isHousekeeping =
                change.IsHousekeeping || client.Principal.ToString() == CallerIdentity.Node.Principal || IsRepeatedFailure(client, change);
            byte[]? line = null;
            foreach (var stream in trail.Streams.Where(stream => !(isHousekeeping && stream.OmitsHousekeeping)))
            {
                line ??= AuditLine.Of(trail.Node, time.GetUtcNow(), client, change);
                stream.Write(line);
            }
        }
    }

    /// <summary>Tells how often refusals were repeated. Called now and then, since nothing else may be refused any more.</summary>
    /// <param name="isLast">Also of those whose time is not over.</param>
    public void Sweep(bool isLast = false)
    {
        var over = refusals.TakeOver(isLast, out var others);
        foreach (var (client, refusal, repeated) in over)
        {
            AuditTrace.RefusedAgain(
                logger, AclText.Visible(refusal.Principal.ToString()), refusal.Host.ToString(), refusal.Operation, AclText.Of(refusal.Resource), repeated, RefusalCounter.Window.TotalSeconds);
            Write(client, refusal, Explain(refusal), repeated);
        }

        if (others > 0)
        {
            AuditTrace.RefusedOthers(logger, others);
        }
    }

    /// <summary>A client that keeps creating its existing topic must not displace the real changes. A timeout may be a change.</summary>
    private bool IsRepeatedFailure(in AuditedClient client, AuditedChange change) =>
        change.Error is not (ErrorCode.None or ErrorCode.RequestTimedOut)
        && failedChanges.Add(new(client.ApiName, $"{client.Host}", $"{client.Principal}", change.Resource, $"{change.Error}")) == 0;

    private AccessExplanation Explain(in RefusedRight refusal) =>
        authorizer?.Explain(refusal.Principal, refusal.Host, refusal.Operation, refusal.Resource) ?? new AccessExplanation(false, AccessReason.Unknown);

    private void Write(in AuditedClient client, in RefusedRight refusal, AccessExplanation explanation, long count)
    {
        if (trail is not null)
        {
            var line = AuditLine.Of(trail.Node, time.GetUtcNow(), client, refusal, explanation, count);
            foreach (var stream in trail.Streams)
            {
                stream.Write(line);
            }
        }
    }
}
