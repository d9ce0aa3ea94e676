using System.Net.Sockets;
using System.Security.Cryptography;
using ActorBroker.Model.Access;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Network;
using ActorBroker.Network.Tls;
using ActorBroker.Server.Access;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Network;

/// <summary>What a listener with TLS has beside its socket: its certificates, whose changes and flaws it tells the log, and whom it takes its clients for.</summary>
internal sealed class ListenerTls : IDisposable
{
    private static readonly TimeSpan AdviceInterval = TimeSpan.FromDays(1);

    private readonly BoundListener listener;
    private readonly PrincipalMapping principals;
    private readonly SemaphoreSlim turns;
    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly ReloadingCredentials credentials;
    private readonly ITimer advice;

    private ListenerTls(BoundListener listener, TlsOptions options, SemaphoreSlim turns, ILogger logger, TimeProvider time)
    {
        (this.listener, this.turns, this.logger, this.time) = (listener, turns, logger, time);
        principals = PrincipalMapping.Parse(options.PrincipalMappingRules);
        credentials = new ReloadingCredentials(options, time, Introduce, reason => NetworkTrace.CertificateNotReloaded(logger, listener.Name, reason));
        Introduce(credentials.Current);
        advice = time.CreateTimer(static state => ((ListenerTls)state!).Advise(), this, AdviceInterval, AdviceInterval);
    }

    /// <param name="turns">As many as may compute a handshake at the same time, on all listeners.</param>
    /// <exception cref="ListenerException">The certificates cannot be used.</exception>
    public static ListenerTls Open(BoundListener listener, TlsOptions options, SemaphoreSlim turns, ILogger logger, TimeProvider time)
    {
        try
        {
            return new ListenerTls(listener, options, turns, logger, time);
        }
        catch (TlsSettingsException problem)
        {
            throw new ListenerException($"listener {listener.Name}: {problem.Message}", problem);
        }
    }

    /// <summary>Why the listener cannot go on with other settings; null when it can.</summary>
    public string? ProblemOf(TlsOptions next) => FindOmission(next) ?? credentials.ProblemOf(next);

    /// <summary>Returns why the services' ports cannot use other settings; null if they can.</summary>
    public static string? ProblemOfServices(TlsOptions next)
    {
        if (FindOmission(next) is { } omission)
        {
            return omission;
        }

        try
        {
            _ = ServerCredentials.Load(next);
            return null;
        }
        catch (Exception error) when (error is TlsSettingsException or CryptographicException or IOException or ArgumentException)
        {
            return error.Message;
        }
    }

    private static string? FindOmission(TlsOptions next) => next switch
    {
        { KeyStore: { Location: null, Key: null } or { Location: null, Certificates: null } } =>
            "ssl.keystore.key and ssl.keystore.certificate.chain must be set together",
        { ClientAuthentication: not ClientAuthentication.None, TrustStore.IsGiven: false } =>
            "client certificates cannot be verified without ssl.truststore.location",
        _ => null,
    };

    /// <inheritdoc cref="ReloadingCredentials.Use"/>
    public void Use(TlsOptions next) => credentials.Use(next);

    public CertificateStatus Describe() => credentials.Describe($"listener {listener.Name}");

    /// <summary>For a new connection, whose client has to be admitted first.</summary>
    public IByteTransport Encrypt(Socket socket) => new TlsTransport(socket);

    /// <summary>Waits until the connection is encrypted, and says who the client is.</summary>
    /// <exception cref="TlsHandshakeException">The client does not get in.</exception>
    public async Task<Principal> AdmitAsync(IByteTransport transport)
    {
        var encrypted = (TlsTransport)(transport is WiredTransport wired ? await wired.OpenAsync().ConfigureAwait(false) : transport);
        var name = await encrypted.AcceptAsync(credentials.Current, turns, time).ConfigureAwait(false);
        return name is null || listener.Protocol.UsesSasl() ? Principal.Anonymous
            : principals.Apply(name) is { Length: > 0 } user ? new Principal("User", user)
            : throw new TlsHandshakeException(
                $"no rule maps the certificate name {name} to a principal (tls.principal-mapping-rules, Kafka: "
                + "ssl.principal.mapping.rules)");
    }

    public void Dispose()
    {
        credentials.Dispose();
        advice.Dispose();
    }

    private void Introduce(ServerCredentials loaded)
    {
        var certificate = loaded.Certificate;
        NetworkTrace.Certificate(logger, listener.Name, DistinguishedName.Format(certificate.SubjectName), DistinguishedName.Format(certificate.IssuerName), CertificateAdvice.Day(certificate.NotAfter));
        Advise(loaded);
    }

    private void Advise() => Advise(credentials.Current);

    private void Advise(ServerCredentials current)
    {
        foreach (var problem in CertificateAdvice.Find(current, listener.AdvertisedHost, time.GetUtcNow()))
        {
            NetworkTrace.OddCertificate(logger, listener.Name, DistinguishedName.Format(current.Certificate.SubjectName), problem);
        }
    }
}
