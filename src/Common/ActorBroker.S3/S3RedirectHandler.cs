using System.Net;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Signing;

namespace ActorBroker.S3;

/// <summary>Follows redirects with the same method and body. A signature covers the URL, so each hop is signed again.</summary>
internal sealed class S3RedirectHandler(HttpMessageHandler inner, string region, Func<Task<AWSCredentials>> credentials)
    : DelegatingHandler(inner)
{
    private const int MaxRedirects = 5;
    private const string PayloadHash = "x-amz-content-sha256";
    private const string Signature = "X-Amz-Signature=";

    private static readonly string[] SigningHeaders = ["Authorization", "Host", "X-Amz-Date", "X-Amz-Security-Token"];

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var ownSignature = SignatureOf(request.RequestUri!);
        for (var redirects = 0; ; redirects++)
        {
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (response is not
                {
                    StatusCode: HttpStatusCode.MovedPermanently or HttpStatusCode.Found or HttpStatusCode.TemporaryRedirect
                        or HttpStatusCode.PermanentRedirect,
                    Headers.Location: { } location,
                })
            {
                return response;
            }

            var targetRegion = response.Headers.TryGetValues("x-amz-bucket-region", out var named) ? named.First() : region;
            response.Dispose();
            var target = new Uri(request.RequestUri!, location);
            CheckTarget(request.RequestUri!, target, redirects);
            Array.ForEach(SigningHeaders, name => request.Headers.Remove(name));
            request.RequestUri = target;

            // A gateway can redirect to a URL that it has presigned itself.
            if (SignatureOf(target) is not { } signature || signature == ownSignature)
            {
                await SignAsync(request, targetRegion, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static void CheckTarget(Uri current, Uri target, int redirects)
    {
        // The query can contain a session token.
        var server = $"{target.Scheme}://{target.Authority}";
        if (target.Scheme != Uri.UriSchemeHttps && target.Scheme != current.Scheme)
        {
            throw new HttpRequestException($"The server redirected to {server}, which does not use HTTPS.");
        }

        if (redirects == MaxRedirects)
        {
            throw new HttpRequestException($"The server redirected more than {MaxRedirects} times, last to {server}. Check the endpoint.");
        }
    }

    private static string[] ParametersOf(Uri url) => url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries);

    private static string? SignatureOf(Uri url) =>
        Array.Find(ParametersOf(url), static parameter => parameter.StartsWith(Signature, StringComparison.OrdinalIgnoreCase));

    private static bool IsAmazons(string name) => name.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase);

    private async Task SignAsync(HttpRequestMessage request, string targetRegion, CancellationToken cancellationToken)
    {
        var query = string.Join('&', ParametersOf(request.RequestUri!).Where(static parameter => !IsAmazons(parameter)));
        request.RequestUri = new Uri(request.RequestUri!.GetLeftPart(UriPartial.Path) + (query == "" ? "" : "?" + query));
        var signing = new AWSSigningRequest { HttpMethod = request.Method, RequestUri = request.RequestUri };
        signing.Headers[PayloadHash] = "UNSIGNED-PAYLOAD";
        foreach (var (name, values) in request.Headers.Where(static header => IsAmazons(header.Key)))
        {
            signing.Headers[name] = string.Join(',', values);
        }

        var parameters = new AWSSigV4Parameters
        {
            Credentials = await credentials().ConfigureAwait(false),
            Region = RegionEndpoint.GetBySystemName(targetRegion),
            Service = "s3",
        };
        var signed = await AWSSigV4Signer.SignAsync(signing, parameters, cancellationToken).ConfigureAwait(false);
        foreach (var (name, value) in signed.Headers)
        {
            request.Headers.Remove(name);
            request.Headers.TryAddWithoutValidation(name, value);
        }
    }
}
