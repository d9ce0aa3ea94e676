using System.Text.RegularExpressions;

namespace Architecture.Tests;

public sealed partial class LinkTests
{
    [Fact]
    public void Every_relative_link_leads_to_a_file_and_a_heading()
    {
        var pages = Directory.GetFiles(Path.Combine(Checkout.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Concat(Directory.GetFiles(Checkout.Root, "*.md"));
        var links = pages.SelectMany(static page => Link().Matches(WithoutCode(page)).Select(link => (page, link))).ToList();

        var broken = links.Where(static one => !Exists(one.page, one.link.Groups["file"].Value, one.link.Groups["anchor"].Value)).ToList();

        Assert.NotEmpty(links);
        Assert.True(broken.Count == 0, string.Join('\n', broken));
    }

    private static string WithoutCode(string page) => CodeSpan().Replace(File.ReadAllText(page), "");

    private static bool Exists(string page, string file, string anchor)
    {
        var target = file == "" ? page : Path.Combine(Path.GetDirectoryName(page)!, file);
        return Path.Exists(target) && (anchor == "" || File.ReadLines(target).Any(line => line.StartsWith('#') && AnchorOf(line) == anchor));
    }

    private static string AnchorOf(string heading) => Punctuation().Replace(heading, "").Trim().Replace(' ', '-').ToLowerInvariant();

    [GeneratedRegex(@"\]\((?<file>[\w./-]*)(#(?<anchor>[\w-]+))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"`[^`\n]+`")]
    private static partial Regex CodeSpan();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}
