/// Keys and tokens made by joserfc 1.6.5. The private keys are gone.
enum TokenSamples {
    /// The last three check no token: a shared secret, a key that is too short, one for something else.
    static let keys = #"""
        {"keys":[{"n":"yoee0SwJLiWRHWUy4BI5w7-vgJqamKNwNPbefUKfJkMt-zWyaRChKJWrlGnhGBGixb6pAdZ4GCVFKrR16WQrqFjuqKOVbPY2_vwo9EDLz\#
        JWtEpbkN03bn0Azl0Ua77-BqC--R--sQkmAHEminyBPmyQ3MFRsjkN566jAm1AUubmwixdHUNaeXqrPWhgI95LaSaobRTrKAMy1WVz9Je4P3rVCDCoWywXJK\#
        TP0pfFkfWOIh5pIaYAYg5e_CjodQhD9tvmkTF4zEmHfHBJ7OZ834vMeRQnRkMZZOWkwEp5BqAJxJ5Z6pbJwyShmOu7nK3wa7oAgPj0bYEpgn1U8WPdRuQ","\#
        e":"AQAB","kid":"rsa","use":"sig","kty":"RSA"},{"crv":"P-256","x":"ANNSAp1OezqX0LFGym5dj9wkjcWa7NQ9j8ezN54b1a4","y":"rQv\#
        zs2I3caKXtX9FtTelVYHcxTUD4_HDkdqaSsW5ljQ","kid":"p256","use":"sig","alg":"ES256","kty":"EC"},{"crv":"P-521","x":"AEVqOTO\#
        yx1Q1qBCynIQTUsU24A1IOTSMKUIkncMRvGsr_W8IC6go5ATLMdSGRPgjrKnt1M4xCJXcQ5DvjxFJo6AQ","y":"AHD9jJNtt2VYBCnBEfNjRqCyLh-9Sdw1\#
        XazJ2936Pnyaka_tj9ulXvbAImdkffkXZCQqrdUj-8GVEQHOVDRuTAST","kid":"p521","kty":"EC"},{"crv":"Ed25519","x":"DYfDqJ5mYAKz1L2\#
        P68298B8XVjnCoEt9KUJJtalAq3Y","kid":"ed","kty":"OKP"},{"kty":"oct","kid":"shared","k":"c2VjcmV0"},{"n":"y2dW9YvnkgT81z6X\#
        ayoBxTLyfYNgmJmYoPJ6eh2XQTCQLlijONt3XlOFaExOh0BdgGcu2Ck-nnTg2wXxgUel399wSs4Aq6A1Erv3ASe38JYiYLcuYGl5u0SBBhi7c2cinqBO_1t3\#
        WgeQp9YJaFc610iCDpqGEUqK4qRiWwWjF4M","e":"AQAB","kid":"small","kty":"RSA"},{"kty":"RSA","kid":"other-use","use":"enc","n\#
        ":"yoee0SwJLiWRHWUy4BI5w7-vgJqamKNwNPbefUKfJkMt-zWyaRChKJWrlGnhGBGixb6pAdZ4GCVFKrR16WQrqFjuqKOVbPY2_vwo9EDLzJWtEpbkN03bn\#
        0Azl0Ua77-BqC--R--sQkmAHEminyBPmyQ3MFRsjkN566jAm1AUubmwixdHUNaeXqrPWhgI95LaSaobRTrKAMy1WVz9Je4P3rVCDCoWywXJKTP0pfFkfWOIh\#
        5pIaYAYg5e_CjodQhD9tvmkTF4zEmHfHBJ7OZ834vMeRQnRkMZZOWkwEp5BqAJxJ5Z6pbJwyShmOu7nK3wa7oAgPj0bYEpgn1U8WPdRuQ","e":"AQAB"}]}
        """#

    /// Of alice, for the audiences kafka and other, with the scopes read and write. From 1800000000 until an hour later.
    static let tokens: [String: String] = [
        "RS256": """
        eyJ0eXAiOiJKV1QiLCJhbGciOiJSUzI1NiIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwic3ViIjoiYWxpY2UiLCJ\
        hdWQiOlsia2Fma2EiLCJvdGhlciJdLCJzY29wZSI6InJlYWQgd3JpdGUiLCJpYXQiOjE4MDAwMDAwMDAsImV4cCI6MTgwMDAwMzYwMH0.ngGmKm2MehSONQf\
        AzzIoXuBq024omjVytJ4iOmR-BDW4RKTmcfrP9slorJvHth6wsVCYPudQbXqbMeWx7pU3GdVquYHlDLIaWQzJGdrdxuZuLyqrCDoJ0qQmLC_PpSs04AFi6ZV\
        1lQ1HEqGyCehSV38OtfHi4wq5CeAw4_D2I_qf6J7NLGJlgvpVK8y-O5UwCMYTqzxG7w-J9an2NdO3OU5Q8VPUIyenzm30zSl78d7wNpYj5Hh9BCguJwHXtlI\
        nXke-I7LoNOhsVIuQGhr6UbVV_M1hOplCUegPG5mTcnqchM5dsK4cs7JQdYa7PGNbcRhPcucB-B5O1oA29gImsQ
        """,
        "PS384": """
        eyJ0eXAiOiJKV1QiLCJhbGciOiJQUzM4NCIsImtpZCI6InJzYSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwic3ViIjoiYWxpY2UiLCJ\
        hdWQiOlsia2Fma2EiLCJvdGhlciJdLCJzY29wZSI6InJlYWQgd3JpdGUiLCJpYXQiOjE4MDAwMDAwMDAsImV4cCI6MTgwMDAwMzYwMH0.Fq6Y2tkqvf-ubJ0\
        0pIX473sswidLpEvEXC5FPpuyDMxVjSab1yLPXLn0VVrRSfw8fdEZZoUoDNmzaPeTKrOxECOiyrhxCYfrhNfTHfPH10I53WjgXMMD0EZdcjRws2fStSZF48W\
        7d-pCRdfoDxao0Po57sCP5EuBIC77O-hbm3aUoPLTel7ljELWufQV2IxmPAgM3OdY7h-WCN_HfPjcIqX3YlZcl4QuqhexKnFPSD1ih8mavzlB4biZEXePdTL\
        cl04-NIU7EkjAWD4_8F6HBW-K5UW_SfKjLp7JRO7VN8TPFQB_tcXDutdi1EtiD8qCYO4RvdttfIJT3r0T83ZRsQ
        """,
        "ES256": """
        eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzI1NiIsImtpZCI6InAyNTYifQ.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwic3ViIjoiYWxpY2UiL\
        CJhdWQiOlsia2Fma2EiLCJvdGhlciJdLCJzY29wZSI6InJlYWQgd3JpdGUiLCJpYXQiOjE4MDAwMDAwMDAsImV4cCI6MTgwMDAwMzYwMH0.ypDLWNWGyaxjp\
        mUKtiOfvnqUru1S3gabaD9fot03LfsiXpMnp3mTfoTDcVX1Msv3iDv3oPx3iFT4N5JPEQsXZg
        """,
        "ES512": """
        eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzUxMiIsImtpZCI6InA1MjEifQ.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwic3ViIjoiYWxpY2UiL\
        CJhdWQiOlsia2Fma2EiLCJvdGhlciJdLCJzY29wZSI6InJlYWQgd3JpdGUiLCJpYXQiOjE4MDAwMDAwMDAsImV4cCI6MTgwMDAwMzYwMH0.AHmeG3f9-uelK\
        i4O2jpiOReVFdUe2PC3Q3rwEVvVgy0L_zl1iIG8wLLx4L6ptr4Zhnu1QKdTmk9wrMhmWTsj7uB9APflkxWwR786IfrROfuKTiVP05zaq68jy-1vQ7WohgBLu\
        fmvGz85mNKOYpcYN0SgdO7g9pQSBOnruYCvla04FvdL
        """,
        "EdDSA": """
        eyJ0eXAiOiJKV1QiLCJhbGciOiJFZERTQSIsImtpZCI6ImVkIn0.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwic3ViIjoiYWxpY2UiLCJh\
        dWQiOlsia2Fma2EiLCJvdGhlciJdLCJzY29wZSI6InJlYWQgd3JpdGUiLCJpYXQiOjE4MDAwMDAwMDAsImV4cCI6MTgwMDAwMzYwMH0.YxZLmLj560ET0F7l\
        3-2-h2PuS2LAZwyXpi3ruXxD8Doh8_pULuYstSsXRmIsESVb3QXlILtVRS_ougBNzSAfDQ
        """,
    ]

    /// The same without an end.
    static let endless = """
        eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzI1NiIsImtpZCI6InAyNTYifQ.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwic3ViIjoiYWxpY2UiL\
        CJhdWQiOlsia2Fma2EiLCJvdGhlciJdLCJzY29wZSI6InJlYWQgd3JpdGUiLCJpYXQiOjE4MDAwMDAwMDB9.gk5hg6gVhb8YsbCmAqJYHpOII0xuW-NYIYKM\
        weEWHjeSf6YVFg4rVHCx9CEwgDYHxHerxlf_BU8zTsuNUXq4cA
        """

    /// For nobody in particular, without the name of its key.
    static let general = """
        eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzI1NiJ9.eyJzdWIiOiIgYm9iICIsImlhdCI6MTgwMDAwMDAwMC41LCJleHAiOjE4MDAwMDM2MDAuNSwic2NwIjpbInJ\
        lYWQiXX0.b39zMzFebmSNy7g0JkqLx6LW6CKikvKEvq7eH3Uxh4yNeOdHt69oZXnAWeYa6f1xhVuTRu937T-LwphCc4dntQ
        """
}
