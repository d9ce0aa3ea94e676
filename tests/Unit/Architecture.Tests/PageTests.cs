using System.Security.Cryptography;
using System.Text;

namespace Architecture.Tests;

/// <summary>The page of the console that is committed belongs to its sources (<c>docs/decisions/0018-the-page-is-built-and-kept.md</c>).</summary>
public sealed class PageTests
{
    private static readonly string Web = Path.Combine(Checkout.Root, "web");

    /// <summary>What the page is made of, as <c>web/scripts/build.mjs</c> lists it.</summary>
    private static readonly string[] Sources = ["index.html", "package-lock.json", "package.json", "public", "scripts", "src", "tsconfig.json", "vite.config.ts"];

    [Fact]
    public void The_page_is_built_from_the_sources_beside_it()
    {
        var lines = Sources.SelectMany(FilesOf).Order(StringComparer.Ordinal).Select(static path => $"{Hash(File.ReadAllBytes(Path.Combine(Web, path)))}  {path}\n");

        var now = Hash(Encoding.UTF8.GetBytes(string.Concat(lines)));

        Assert.True(now == File.ReadAllText(Path.Combine(Web, "dist", "sources.sha256")).Trim(), "web/dist is older than its sources: `npm run build` in web/, and commit what it makes.");
    }

    private static IEnumerable<string> FilesOf(string path)
    {
        var full = Path.Combine(Web, path);
        return Directory.Exists(full)
            ? Directory.EnumerateFiles(full, "*", SearchOption.AllDirectories).Select(static file => Path.GetRelativePath(Web, file).Replace('\\', '/'))
            : [path];
    }

    private static string Hash(byte[] data) => Convert.ToHexStringLower(SHA256.HashData(data));
}
