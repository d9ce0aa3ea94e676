using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Network.Tls;
using ActorBroker.Server.Network;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>What this node encrypts its connections with other nodes with. The log says whom it is to them, and what will keep them from believing it, before it does.</summary>
internal sealed class NodeTls : IDisposable
{
    private static readonly TimeSpan AdviceInterval = TimeSpan.FromDays(1);
    private static readonly TimeSpan Soon = TimeSpan.FromDays(30);

    private readonly PeerEncryption mode;
    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly ITimer advice;

    private NodeTls(PeerEncryption mode, TlsOptions options, ILogger logger, TimeProvider time)
    {
        (this.mode, this.logger, this.time) = (mode, logger, time);
        Peers = new PeerTls(mode, options, time, Introduce, problem => NodeTrace.PeerCertificateNotReloaded(logger, problem));
        Introduce(Peers.Current);
        advice = time.CreateTimer(static state => ((NodeTls)state!).Advise(), this, AdviceInterval, AdviceInterval);
    }

    public PeerTls Peers { get; }

    /// <exception cref="ListenerException">The certificates cannot be used.</exception>
    public static NodeTls Open(PeerEncryption mode, TlsOptions options, ILogger logger, TimeProvider time)
    {
        try
        {
            return new NodeTls(mode, options, logger, time);
        }
        catch (TlsSettingsException problem)
        {
            throw new ListenerException($"failed to set up TLS between nodes (actorbroker.cluster.tls): {problem.Message}", problem);
        }
    }

    public CertificateStatus Describe()
    {
        var loaded = Peers.Current;
        return CertificateStatus.Of(
            CertificateStatus.Cluster, loaded.Certificate, loaded.FirstToExpire, Peers.ReloadError, Peers.IsRenewed);
    }

    public void Dispose()
    {
        advice.Dispose();
        Peers.Dispose();
    }

    private void Introduce(ServerCredentials loaded)
    {
        var certificate = loaded.Certificate;
        NodeTrace.PeerCertificate(logger, DistinguishedName.Format(certificate.SubjectName), DistinguishedName.Format(certificate.IssuerName), CertificateAdvice.Day(certificate.NotAfter), mode);
        Advise(loaded);
    }

    private void Advise() => Advise(Peers.Current);

    private void Advise(ServerCredentials current)
    {
        var certificate = current.Certificate;
        if (current.FlawAsNode() is { } flaw)
        {
            NodeTrace.OddPeerCertificate(logger, DistinguishedName.Format(certificate.SubjectName),
                $"will be rejected by nodes that use the same truststore: {flaw}");
        }
        else if (time.GetUtcNow() + Soon > certificate.NotAfter)
        {
            NodeTrace.OddPeerCertificate(logger, DistinguishedName.Format(certificate.SubjectName),
                $"expires on {CertificateAdvice.Day(certificate.NotAfter)}; renew it before other nodes reject it");
        }
    }
}
