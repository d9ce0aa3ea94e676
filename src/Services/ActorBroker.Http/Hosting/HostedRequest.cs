using ActorBroker.Http.Connections;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Services;
using ActorBroker.Model.Text;
using ActorBroker.Services.Runtime.Access;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Http.Hosting;

/// <summary>The host's side of a request. It holds the caller and the body's memory reservation until it is disposed.</summary>
internal sealed class HostedRequest(HttpContext http, HttpPeer peer, HttpPipeline pipeline, ServiceMount mount, HttpInstance instance)
    : ServiceRequest(http, pipeline.Options), IDisposable
{
    /// <summary>A body is also held in parsed and in encoded form.</summary>
    private const int CopiesOfBody = 3;

    private MemoryLease? memory;
    private VerifiedCredential? credential;
    private PooledCaller? caller;
    private long reservedBytes;

    public override Caller Caller => caller?.Caller ?? throw new InvalidOperationException("An open route has no caller.");

    public override MemoryLease Memory =>
        memory ??= instance.Instance.Context.Memory.Lease(credential?.Principal ?? $"Address:{peer.Address}", MemoryUse.Http);

    public override bool IsForwarded => peer.Port is null;

    public override string BaseUrl =>
        IsForwarded ? RequestForwarder.BaseUrlOf(Http.Request) : $"{Scheme}://{Http.Request.Host}{Http.Request.PathBase}";

    public override string? CertificatePrincipal => pipeline.AuthenticatorOf(peer).CertificatePrincipalOf(peer);

    /// <summary>The header needs no trust: it affects only the links that are returned to its sender.</summary>
    private string Scheme => Http.Request.Headers["X-Forwarded-Proto"] == "https" ? "https" : Http.Request.Scheme;

    private CallerOrigin? Origin => peer.Port is not { } port ? RequestForwarder.OriginOf(Http.Request)
        : new("HTTP", port.Setting ?? mount.Name, Http.Request.Headers.UserAgent is [[_, ..] agent, ..] ? TextInput.Excerpt(agent) : null);

    private TimeProvider Time => instance.Instance.Context.Time;

    public override async ValueTask<VerifiedCredential> AuthenticateAsync()
    {
        var address = peer.Address;
        if (IsForwarded)
        {
            (var principal, var groups, address) = RequestForwarder.CallerOf(Http.Request);
            credential = ServiceAuthenticator.Permanent(principal) with { Groups = groups };
        }

        credential ??= await pipeline.AuthenticatorOf(peer).AuthenticateAsync(Http.Request, peer).ConfigureAwait(false);
        caller ??= RentCaller(credential, address);
        return credential;
    }

    public override void ActAs(VerifiedCredential verified)
    {
        pipeline.AuthenticatorOf(peer).CheckCertificate(peer);
        credential = verified;
        caller ??= RentCaller(verified, peer.Address);
    }

    public override CancellationTokenSource CreateStreamCancellation() =>
        new PolledCancellation(() => credential?.IsValid(Time) != false, Time, Cancellation, instance.Stopping);

    public override async Task ForwardAsync(int nodeId, byte[]? body = null)
    {
        if (IsForwarded)
        {
            throw RequestForwarder.Unreachable(nodeId, "the nodes do not agree yet on which of them handles it");
        }

        body ??= await ReadBodyAsync().ConfigureAwait(false);
        await pipeline.Forwarder.ForwardAsync(this, mount.Prefix, nodeId, body).ConfigureAwait(false);
    }

    public override void ApplyConsoleRestrictions(string action, bool changes, bool returnsRecords) =>
        pipeline.ApplyConsoleRestrictions(peer, mount.Name, action, changes, returnsRecords);

    public override ValueTask<IRecordMasks?> FindConsoleMasksAsync() => pipeline.FindConsoleMasksAsync(this, peer, mount.Name);

    public override void ReserveBody(long totalBytes)
    {
        if (totalBytes > reservedBytes)
        {
            pipeline.Limits.Reserve(reservedBytes, totalBytes);
            var growth = totalBytes - reservedBytes;
            reservedBytes = totalBytes;
            Memory.Demand(CopiesOfBody * growth);
        }
    }

    public void Dispose()
    {
        memory?.Dispose();
        pipeline.Limits.Release(reservedBytes);
        if (caller is not null)
        {
            instance.Callers.Return(caller);
        }
    }

    private PooledCaller RentCaller(VerifiedCredential user, System.Net.IPAddress address)
    {
        Confinement.Demand(instance.Instance.Context, mount.Name, user);
        try
        {
            peer.Users?.Add(instance.Instance.Context.Node, user.Principal);
        }
        catch (ServiceException)
        {
            Http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
            throw;
        }

        // A route that authenticates by itself has reserved the declared body for the client's address.
        if (memory is { } ofAddress)
        {
            var bytes = ofAddress.Bytes;
            ofAddress.Dispose();
            memory = null;
            Memory.Demand(bytes);
        }

        return instance.Callers.Rent(user.Principal, user.Groups, address, Origin);
    }
}
