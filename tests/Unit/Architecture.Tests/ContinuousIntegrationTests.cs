using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Architecture.Tests;

public sealed class ContinuousIntegrationTests
{
    /// <summary>Scripts that prepare a suite, or that the <c>run</c> script in their folder calls.</summary>
    private static readonly string[] Parts =
    [
        "Packages/tutorial", "Platforms/prepare", "Platforms/smoke", "Recovery/drill", "Upgrade/common", "Upgrade/keep",
        "Upgrade/program-of", "Packages/samples-of", "Packages/aspire",
    ];

    [Fact]
    public void Every_suite_belongs_to_a_tier()
    {
        var tiers = Read(".ci/run") + Read(".ci/shards");
        var scripts = (from folder in Directory.GetDirectories(Path.Combine(Checkout.Root, "tests", "Suites"))
                       from file in Directory.GetFiles(folder)
                       where !Path.HasExtension(file) && File.ReadAllText(file).StartsWith("#!", StringComparison.Ordinal)
                       select $"{Path.GetFileName(folder)}/{Path.GetFileName(file)}").ToList();

        Assert.NotEmpty(scripts);
        Assert.All(scripts.Except(Parts), script => Assert.Contains($"tests/Suites/{script}", tiers));
    }

    [Fact]
    public void Every_test_project_is_in_the_solution() => Assert.All(
        ((string[])["Unit", "System"]).SelectMany(static kind => Directory.GetDirectories(Path.Combine(Checkout.Root, "tests", kind)))
            .SelectMany(static folder => Directory.GetFiles(folder, "*.csproj")),
        static project =>
        {
            Assert.EndsWith(".Tests.csproj", project);
            Assert.Contains(Path.GetFileName(project), Read("ActorBroker.sln"));
        });

    [Fact]
    public void The_nightly_workflow_runs_every_shard_that_needs_no_cluster() => Assert.Equal(
        Regex.Matches(Read(".ci/shards"), "^[a-z]+", RegexOptions.Multiline).Select(static match => match.Value).Except(["kubernetes"]),
        Regex.Match(Read(".github/workflows/nightly.yml"), @"shard: \[(.*)\]").Groups[1].Value.Split(", "));

    [Theory]
    [InlineData("suite s 60 0 echo 3 passed, 0 failed", "3 passed, 0 failed")]
    [InlineData("suite s 60 1 echo 3 passed, 0 failed, 1 skipped", "3 passed, 0 failed")]
    [InlineData("suite s 60 1 echo 3 passed, 0 failed, 2 skipped", "3 passed, 1 failed")]
    [InlineData("suite s 60 0 printf 'cut skipped: no root\\n3 passed, 0 failed'", "3 passed, 1 failed")]
    [InlineData("PEERS=/ suite s 60 peers echo 3 passed, 0 failed, 2 skipped", "3 passed, 2 failed")]
    [InlineData("PEERS=/missing suite s 60 peers echo 3 passed, 0 failed, 2 skipped", "3 passed, 0 failed")]
    [InlineData("suite s 60 0 sh -c 'echo 3 passed, 0 failed; exit 1'", "3 passed, 1 failed")]
    [InlineData("suite s 60 0 true", "0 passed, 1 failed")]
    [InlineData("tests t 60 0 true", "0 passed, 1 failed")]
    [InlineData("tests t 60 0 echo 'Passed!  - Failed: 0, Passed: 4, Skipped: 1, Total: 5'", "4 passed, 1 failed")]
    [InlineData("check a 60 true; check b 0.01 sleep 60", "1 passed, 1 failed")]
    public async Task Only_a_complete_run_without_unexpected_skips_passes(string steps, string summary)
    {
        using var shell = Process.Start(new ProcessStartInfo("bash", ["-uc", $"source .ci/steps; start_report; {steps}; finish"])
        {
            WorkingDirectory = Checkout.Root,
            RedirectStandardOutput = true,
            Environment = { ["CI_LOGS"] = Scratch.Create("ci").FullName },
        })!;

        var output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();

        Assert.EndsWith($"\n{summary}\n", output);
        Assert.Equal(summary.EndsWith(" 0 failed", StringComparison.Ordinal) ? 0 : 1, shell.ExitCode);
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Checkout.Root, path));
}
