"""What users mean by their saves, and the judge of the results. Nothing here knows how a save guesses."""
