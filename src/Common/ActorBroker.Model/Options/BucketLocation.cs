namespace ActorBroker.Model.Options;

/// <summary>The parts of an <c>s3://BUCKET/PREFIX</c> URL.</summary>
/// <param name="Prefix">Empty, or ends with '/'.</param>
internal sealed record BucketLocation(string Bucket, string Prefix)
{
    private const string Scheme = "s3://";

    /// <summary>Splits a URL without validating its names. Returns null if the store is not a bucket.</summary>
    public static BucketLocation? Parse(string? store)
    {
        if (store?.StartsWith(Scheme, StringComparison.Ordinal) != true)
        {
            return null;
        }

        var parts = store[Scheme.Length..].TrimEnd('/').Split('/', 2);
        return new(parts[0], parts is [_, var prefix] ? prefix + '/' : "");
    }
}
