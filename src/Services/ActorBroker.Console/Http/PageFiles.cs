using System.Collections.Frozen;
using System.IO.Compression;
using System.Reflection;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>The files of the page, which lie in the program compressed with Brotli.</summary>
internal static class PageFiles
{
    private const string Prefix = "page/";
    private const string Ending = ".br";
    private const string Start = "/index.html";
    private const string Assets = "/assets/";

    private static readonly Assembly Program = typeof(PageFiles).Assembly;

    /// <summary>The same for all files: it changes with the program.</summary>
    private static readonly string Tag = $"\"{Program.ManifestModule.ModuleVersionId:N}\"";

    private static readonly FrozenDictionary<string, string> Resources = Program.GetManifestResourceNames()
        .Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal))
        .ToFrozenDictionary(static name => name[(Prefix.Length - 1)..^Ending.Length]);

    /// <summary>A path without an ending is a view of the page, and gets its first file.</summary>
    public static Task AnswerAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        var path = request.Path.Value is { Length: > 1 } given && Path.HasExtension(given) ? given : Start;
        if (request.Method is not ("GET" or "HEAD"))
        {
            response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            return Task.CompletedTask;
        }

        // A view may be of something with a dot in its name, as /topics/orders.new; below assets there are only files.
        var isFile = path.StartsWith(Assets, StringComparison.Ordinal);
        if (!Resources.TryGetValue(path, out var resource) && (isFile || !Resources.TryGetValue(path = Start, out resource)))
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            response.ContentType = "text/plain; charset=utf-8";
            return response.Body.WriteAsync(isFile ? "File not found.\n"u8.ToArray() : "This build does not include the web interface. The API is at /api/v1.\n"u8.ToArray(), context.RequestAborted).AsTask();
        }

        response.Headers.ETag = Tag;
        if (request.Headers.IfNoneMatch == Tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return Task.CompletedTask;
        }

        response.ContentType = TypeOf(path);
        response.Headers.Vary = "Accept-Encoding";
        // Vite puts a hash of what a file has into the names below assets.
        response.Headers.CacheControl = isFile ? "public, max-age=31536000, immutable" : "no-cache";
        return request.Method == "HEAD" ? Task.CompletedTask : SendAsync(context, resource);
    }

    private static async Task SendAsync(HttpContext context, string resource)
    {
        if (!context.Request.Headers.AcceptEncoding.ToString().Contains("br", StringComparison.Ordinal))
        {
            await SendPlainAsync(context, resource).ConfigureAwait(false);
            return;
        }

        await using var file = Program.GetManifestResourceStream(resource)!;
        context.Response.Headers.ContentEncoding = "br";
        context.Response.ContentLength = file.Length;
        await file.CopyToAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>For scripts; browsers take Brotli.</summary>
    private static async Task SendPlainAsync(HttpContext context, string resource)
    {
        await using var file = Program.GetManifestResourceStream(resource)!;
        await using var plain = new BrotliStream(file, CompressionMode.Decompress);
        await plain.CopyToAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
    }

    private static string TypeOf(string path) => Path.GetExtension(path) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        ".png" => "image/png",
        ".ico" => "image/x-icon",
        ".woff2" => "font/woff2",
        ".json" or ".webmanifest" => "application/json",
        ".txt" => "text/plain; charset=utf-8",
        _ => "application/octet-stream",
    };
}
