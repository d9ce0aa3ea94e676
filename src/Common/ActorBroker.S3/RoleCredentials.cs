using ActorBroker.Model.Options;
using ActorBroker.Network.Outbound;
using Amazon.Runtime;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;

namespace ActorBroker.S3;

/// <summary>The temporary credentials of a role, which are renewed before they expire.</summary>
/// <remarks>The SDK's own providers cannot be given an endpoint, a trust store or an address guard.</remarks>
internal sealed class RoleCredentials : RefreshingAWSCredentials
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    private readonly S3Options options;
    private readonly HttpClient http;
    private readonly AmazonSecurityTokenServiceClient sts;

    /// <param name="keys">The keys that assume the role; null for a web identity or the SDK's default credentials.</param>
    public RoleCredentials(S3Options options, AWSCredentials? keys, OutboundHttp outbound)
    {
        (this.options, http) = (options, outbound.CreateClient(RequestTimeout));
        var config = new AmazonSecurityTokenServiceConfig { MaxErrorRetry = 2 };
        SdkTransport.Apply(config, options.StsEndpoint, options.Region, http);
        keys = options.WebIdentityTokenFile is null ? keys : new AnonymousAWSCredentials();
        sts = keys is null ? new(config) : new(keys, config);
        PreemptExpiryTime = TimeSpan.FromMinutes(5);
    }

    protected override CredentialsRefreshState GenerateNewCredentials() => GenerateNewCredentialsAsync().GetAwaiter().GetResult();

    protected override async Task<CredentialsRefreshState> GenerateNewCredentialsAsync()
    {
        try
        {
            var issued = await (options.WebIdentityTokenFile is { } file ? ExchangeTokenAsync(file) : AssumeAsync()).ConfigureAwait(false);
            return issued is { Expiration: { } expiration }
                ? new(new(issued.AccessKeyId, issued.SecretAccessKey, issued.SessionToken), expiration.ToUniversalTime())
                : throw new InvalidDataException("The response of STS has no credentials.");
        }
        catch (Exception error)
        {
            var reason = error is HttpRequestException ? error.GetBaseException().Message : error.Message;
            throw new AmazonClientException($"Failed to assume the role {options.RoleArn}: {reason}", error);
        }
    }

    protected override void Dispose(bool disposing)
    {
        sts.Dispose();
        http.Dispose();
        base.Dispose(disposing);
    }

    private async Task<Credentials?> ExchangeTokenAsync(string file)
    {
        var token = (await File.ReadAllTextAsync(file).ConfigureAwait(false)).Trim();
        var response = await sts.AssumeRoleWithWebIdentityAsync(
            new() { RoleArn = options.RoleArn, RoleSessionName = options.RoleSessionName, WebIdentityToken = token }).ConfigureAwait(false);
        return response.Credentials;
    }

    private async Task<Credentials?> AssumeAsync()
    {
        var response = await sts.AssumeRoleAsync(
            new() { RoleArn = options.RoleArn, RoleSessionName = options.RoleSessionName, ExternalId = options.RoleExternalId?.Value })
            .ConfigureAwait(false);
        return response.Credentials;
    }
}
