using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.Rest.Tests;

[Collection(nameof(RestClusters))]
public sealed partial class CurlGuideTests(RestClusters clusters)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_commands_print_what_the_guide_shows(bool isSecured)
    {
        var kafka = isSecured ? clusters.Secured : clusters.Single;
        var credentials = isSecured ? "--cacert ca.pem -u alice:secret" : "";
        var script = new StringBuilder($"set -e; curl() {{ command curl -S --noproxy '*' -m 60 {credentials} \"$@\"; }}\n");
        var expected = new StringBuilder();
        var commands = 0;
        var guide = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/guides/rest.md"));
        foreach (var line in Example().Matches(guide).SelectMany(static example => example.Groups[1].Value.Split('\n')))
        {
            _ = line switch
            {
                ['$', ' ', .. var command] =>
                    script.Append($"REST={kafka.Nodes[commands++ % kafka.Nodes.Count].HttpAddress}rest\n{command}\n"),
                ['>', .. var continuation] => script.Append($"{continuation}\n"),
                _ => expected.Append(line),
            };
        }

        var directory = Scratch.Create("curl-guide");
        await File.WriteAllTextAsync(Path.Combine(directory.FullName, "ca.pem"), kafka.CertificatePem);
        using var shell = Process.Start(new ProcessStartInfo("bash", ["-c", $"exec 2>&1; {script}"])
        {
            RedirectStandardOutput = true,
            WorkingDirectory = directory.FullName,
        })!;
        var output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        directory.Delete(recursive: true);

        Assert.InRange(commands, 15, 100);
        Assert.Equal(Varying().Replace(expected.ToString(), ""), Varying().Replace(output, ""));
        Assert.Equal(0, shell.ExitCode);
    }

    [GeneratedRegex("```console\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex("""\n:?|@[0-9a-f]{32}:\d+|\d{13}|(?<="receipt":")[^"]+|https?://[^/]+""")]
    private static partial Regex Varying();
}
