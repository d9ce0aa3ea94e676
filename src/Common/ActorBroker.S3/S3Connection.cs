using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Model.Options;
using ActorBroker.Network.Outbound;
using ActorBroker.Network.Tls;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.S3;
using Amazon.S3.Model;

namespace ActorBroker.S3;

/// <summary>The S3 client of AWS's SDK, with its credentials, trusted CAs and redirects.</summary>
internal sealed class S3Connection : IDisposable
{
    private const int MaxBufferedResponseBytes = 64 << 10;

    private readonly RoleCredentials? role;

    /// <summary>Creates the clients without connecting.</summary>
    /// <param name="configure">Sets what differs between the users.</param>
    /// <exception cref="IOException">The trust store cannot be read.</exception>
    public S3Connection(S3Options options, OutboundHttp outbound, Action<AmazonS3Config>? configure = null)
    {
        Options = options;
        outbound = options.TrustStore is null ? outbound : outbound with { Tls = LoadTrustStore(options) };
        var keys = KeysOf(options);
        role = options.RoleArn is null ? null : new RoleCredentials(options, keys, outbound);
        var credentials = role ?? keys;

        // Many compatible servers reject the checksums that the SDK adds by default.
        var config = new AmazonS3Config
        {
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            ForcePathStyle = options.Endpoint is not null && options.PathStyle,
            MaxErrorRetry = 0,
        };
        GetCredentialsAsync =
            () => credentials is null ? DefaultAWSCredentialsIdentityResolver.GetCredentialsAsync(config) : Task.FromResult(credentials);
        var redirects = new S3RedirectHandler(outbound.CreateHandler(), options.Region, GetCredentialsAsync);
        Http = new HttpClient(redirects) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = MaxBufferedResponseBytes };
        SdkTransport.Apply(config, options.Endpoint, options.Region, Http);
        configure?.Invoke(config);
        Client = credentials is null ? new(config) : new(credentials, config);
    }

    public S3Options Options { get; }

    public AmazonS3Client Client { get; }

    /// <summary>Gets the function that returns the credentials with which requests are signed.</summary>
    public Func<Task<AWSCredentials>> GetCredentialsAsync { get; }

    /// <summary>Gets the SDK's HTTP client, for presigned requests.</summary>
    public HttpClient Http { get; }

    public ServerSideEncryptionMethod? Encryption => Options.Encryption is null ? null : new(Options.Encryption);

    public S3StorageClass? StorageClass => Options.StorageClass is null ? null : new(Options.StorageClass);

    public void Dispose()
    {
        Client.Dispose();
        Http.Dispose();
        role?.Dispose();
    }

    public static AWSCredentials? KeysOf(S3Options options) => options switch
    {
        { AccessKey: { } id, SecretKey: { } secret, SessionToken: { } token } =>
            new SessionAWSCredentials(id.Value, secret.Value, token.Value),
        { AccessKey: { } id, SecretKey: { } secret } => new BasicAWSCredentials(id.Value, secret.Value),
        _ => null,
    };

    private static SslClientAuthenticationOptions LoadTrustStore(S3Options options)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        try
        {
            policy.CustomTrustStore.AddRange(
                CertificateStores.LoadTrusted(new() { Location = options.TrustStore, Password = options.TrustStorePassword?.Value }));
        }
        catch (TlsSettingsException error)
        {
            // The exception's own message names a listener's settings.
            var reason = error.InnerException?.Message ?? "It has no certificate.";
            throw new IOException($"Failed to read the trust store {options.TrustStore} as PEM or PKCS#12: {reason}", error);
        }

        return new() { CertificateChainPolicy = policy };
    }
}
