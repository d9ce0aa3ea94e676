using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Figures;

namespace ActorBroker.Tests.Diagnosis;

public sealed class CertificateChecksTests
{
    [Theory]
    [InlineData(365, 31, false, null)]
    [InlineData(365, 29, true, FindingLevel.Warning)]
    [InlineData(8, 7, false, FindingLevel.Warning)]
    [InlineData(8, 3, true, null)]
    [InlineData(8, 1, true, FindingLevel.Warning)]
    [InlineData(8, -1, true, FindingLevel.Problem)]
    public void A_short_lived_certificate_that_gets_renewed_is_reported_only_when_it_is_overdue(
        int lifetimeDays, int daysLeft, bool isRenewed, FindingLevel? expected)
    {
        var now = DateTimeOffset.UtcNow;
        using var key = ECDsa.Create();
        using var certificate = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(daysLeft - lifetimeDays), now.AddDays(daysLeft));
        var report = new SelfReport(1)
        {
            TimeMs = now.ToUnixTimeMilliseconds(),
            Certificates = [CertificateStatus.Of("listener SSL", certificate, certificate, null, isRenewed)],
        };

        Assert.Equal(expected, CertificateChecks.Of([report]).SingleOrDefault()?.Level);
    }
}
