using Amazon;
using Amazon.Runtime;

namespace ActorBroker.S3;

/// <summary>Makes a client of the AWS SDK use a given endpoint and HTTP client.</summary>
internal sealed class SdkTransport(HttpClient http) : HttpClientFactory
{
    /// <param name="endpoint">Null for Amazon's endpoint in the region.</param>
    public static void Apply(ClientConfig config, string? endpoint, string region, HttpClient http)
    {
        // Without an explicit region and mode, the SDK queries the instance metadata service.
        config.DefaultConfigurationMode = DefaultConfigurationMode.Standard;
        if (endpoint is null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }
        else
        {
            (config.ServiceURL, config.AuthenticationRegion) = (endpoint, region);
        }

        config.HttpClientFactory = new SdkTransport(http);
    }

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => http;

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
}
