using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Binds the settings under <c>tiering</c>. Errors never repeat a URL, which may contain a password.</summary>
internal static class TieringBinder
{
    private const string Store = "tiering.store";
    private const string Endpoint = "tiering.s3.endpoint";
    private const string Region = "tiering.s3.region";
    private const string AccessKey = "tiering.s3.access-key";
    private const string SecretKey = "tiering.s3.secret-key";
    private const string S3Scheme = "s3://";

    public static TieringOptions Bind(SettingsReader read, TieringOptions options)
    {
        var store = options.Store;
        var isBucket = store?.StartsWith(S3Scheme, StringComparison.Ordinal) == true;
        var s3 = BindS3(read, isBucket ? store![S3Scheme.Length..] : null);
        if (store is not null && !isBucket && !Path.IsPathFullyQualified(store))
        {
            read.Add(Store, "expected s3://BUCKET/PREFIX or the absolute path of a directory.");
        }

        return options with
        {
            S3 = s3,
            MaxCopyBytesPerSecond = RateOf(options.MaxCopyBytesPerSecond),
            MaxFetchBytesPerSecond = RateOf(options.MaxFetchBytesPerSecond),
        };
    }

    private static S3StoreOptions? BindS3(SettingsReader read, string? location)
    {
        var (url, region, pathStyle) = (read.OptionalText(Endpoint), read.OptionalText(Region), read.Bool("tiering.s3.path-style"));
        var (accessKey, secretKey) = (read.OptionalText(AccessKey), read.OptionalText(SecretKey));
        if (location is null)
        {
            if ((url ?? accessKey) is not null)
            {
                read.Warn(url is null ? AccessKey : Endpoint, $"has no effect, because {Store} is not an s3:// URL.");
            }

            return null;
        }

        var parts = location.TrimEnd('/').Split('/');
        if (!Array.TrueForAll(parts, IsName))
        {
            read.Add(Store, "expected s3://BUCKET or s3://BUCKET/PREFIX, with only letters, digits, '.', '_', '-' and '=' in each name.");
        }

        if (!IsName(region))
        {
            read.Add(Region, "expected the name of a region, such as us-east-1.");
        }

        if ((accessKey is null) != (secretKey is null))
        {
            read.Add(accessKey is null ? SecretKey : AccessKey, $"set both {AccessKey} and {SecretKey}, or neither.");
        }

        return new S3StoreOptions(parts[0], string.Concat(parts.Skip(1).Select(static part => part + '/')), region ?? "")
        {
            Endpoint = url is null ? null : ParseEndpoint(read, url),
            PathStyle = pathStyle,
            AccessKey = accessKey is null ? null : new(accessKey),
            SecretKey = secretKey is null ? null : new(secretKey),
        };
    }

    private static Uri? ParseEndpoint(SettingsReader read, string url)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var parsed) || parsed is not { Scheme: "http" or "https", UserInfo: "", Query: "" })
        {
            read.Add(Endpoint, "expected an http:// or https:// URL without credentials or a query.");
        }

        return parsed;
    }

    private static bool IsName(string? text) => text is not (null or "" or "." or "..")
        && text.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-' or '=');

    private static long RateOf(long setting) => setting > 0 ? setting : long.MaxValue;
}
