/// A self-signed certificate for node-3.sip.example, NODE-4, node-x.example, xnode-5 and 127.0.0.1. Its key is used
/// only in tests.
public enum NodeCertificate {
    public static let certificate = """
        -----BEGIN CERTIFICATE-----
        MIIB0jCCAXmgAwIBAgIUEBEqPNnOGVW+3/eFZhw8/U9m3MIwCgYIKoZIzj0EAwIw
        GjEYMBYGA1UEAwwPQklOIHRlc3Qgbm9kZSAzMCAXDTI2MTIxNzEwMTcyOVoYDzIx
        MjYxMTIzMTAxNzI5WjAaMRgwFgYDVQQDDA9CSU4gdGVzdCBub2RlIDMwWTATBgcq
        hkjOPQIBBggqhkjOPQMBBwNCAARuziwm2qNn20oyURx8IR6jdhpIod+e4gxwpWB8
        B3luPoMHrO5TMJo2wP+Ly0lkHFHL+7PKQSwt1Lrofpg7G1PEo4GaMIGXMB0GA1Ud
        DgQWBBTT6bLXfzfZ8OXVqxA2SL0m8RJoCzAfBgNVHSMEGDAWgBTT6bLXfzfZ8OXV
        qxA2SL0m8RJoCzAPBgNVHRMBAf8EBTADAQH/MEQGA1UdEQQ9MDuCEm5vZGUtMy5z
        aXAuZXhhbXBsZYIGTk9ERS00gg5ub2RlLXguZXhhbXBsZYIHeG5vZGUtNYcEfwAA
        ATAKBggqhkjOPQQDAgNHADBEAiAWZXJtuO69L3c6cslYIaLtErSptQujHBdV0nc9
        DZb4VgIgNvySCXEqyP6nO0nfWKT6ydzrKaWJnI3X8JgA28QfRSI=
        -----END CERTIFICATE-----
        """

    public static let key = """
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg4sP+mJSwYuEzio2V
        HO0HSfSTuMLugEA3yta2lbrsTdWhRANCAARuziwm2qNn20oyURx8IR6jdhpIod+e
        4gxwpWB8B3luPoMHrO5TMJo2wP+Ly0lkHFHL+7PKQSwt1Lrofpg7G1PE
        -----END PRIVATE KEY-----
        """
}
