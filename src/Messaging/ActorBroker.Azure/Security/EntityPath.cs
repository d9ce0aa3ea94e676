namespace ActorBroker.Azure.Security;

/// <summary>Parses and compares the paths of addresses and tokens. A path has no slash at either end, and ignores case.</summary>
internal static class EntityPath
{
    /// <summary>Returns the path of <c>q</c>, <c>/q</c> or <c>amqps://host/q</c>. The last two forms are percent-encoded.</summary>
    public static string OfAddress(string address) =>
        address.Contains("://", StringComparison.Ordinal) ? OfUri(address)
        : address.StartsWith('/') ? Uri.UnescapeDataString(address).Trim('/')
        : address.TrimEnd('/');

    /// <summary>Returns the path of a URI that starts with a scheme or a host. That of a whole namespace is empty.</summary>
    public static string OfUri(string uri)
    {
        var rest = uri.Split("://", 2)[^1].Split('?', 2)[0];
        return rest.Split('/', 2) is [_, var path] ? Uri.UnescapeDataString(path).Trim('/') : "";
    }

    /// <summary>Returns whether a path is a scope, or below it by whole segments.</summary>
    public static bool Covers(string scope, string path) =>
        scope is ""
            || (path.StartsWith(scope, StringComparison.OrdinalIgnoreCase) && (path.Length == scope.Length || path[scope.Length] == '/'));

    /// <summary>Returns the queue or topic to which a subscription, a rule, a subqueue or a management node belongs.</summary>
    public static string RootOf(string path) => string.Join('/', path.Split('/').TakeWhile(static (segment, index) =>
        index == 0 || !(segment.StartsWith('$') || segment.Equals("Subscriptions", StringComparison.OrdinalIgnoreCase))));

    /// <summary>Removes the last segments of a path, if they are the given ones.</summary>
    public static bool TryRemoveSuffix(ref string path, string segments)
    {
        var start = path.Length - segments.Length;
        if (start < 2 || path[start - 1] != '/' || !path.EndsWith(segments, StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        path = path[..(start - 1)];
        return true;
    }
}
